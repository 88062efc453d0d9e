package planning

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds/command"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// OnFailure returns the commands that follow a step's failure. A teardown has none.
func (s *Session) OnFailure(ref stepref.Ref) []project.Step {
	if s.in.instance != nil && s.in.instance.Destroy {
		return nil
	}
	return slices.DeleteFunc(ref.Component.OnFailure(ref.Step()), func(step project.Step) bool { return !step.IsCommand() })
}

// RunCommand runs step, which is ref's own or one of its OnFailure, with the current outputs.
func (s *Session) RunCommand(ctx context.Context, o *Outputs, ref stepref.Ref, step project.Step, ready func() error, sink engine.Sink) error {
	declared, invalid := step.Command()
	files, err := s.Scope.CommandFiles(step)
	if err := cmp.Or(invalid, err); err != nil {
		return err
	}
	identity := []engine.Target{{Member: credentialsFrom(ref)}}
	done, err := s.logins().login(ctx, ref.Member()+" command", identity)
	defer done()
	if err != nil {
		return err
	}
	call := command.Call{
		Command: declared, Checkout: s.in.Checkout.Dir, Dir: s.in.Project.Dir, Files: files.Files(), Credentials: identity[0].Credentials, Ready: ready,
		Env: []string{"CHANT_ENV=" + s.in.Env.Name, "CHANT_COMPONENT=" + ref.Component.Name, "CHANT_STEP=" + ref.Member()},
	}
	if err := o.addVariables(ctx, &call, ref, step, sink); err != nil {
		return err
	}
	err = command.Run(ctx, s.Drivers.Runtime(s.purpose), call, sink)
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return failure.Refusef("%s:%d: %v", step.File, step.Line, told)
	}
	return err
}

// addVariables resolves a command's "env". After a failure, outputs are expected to be missing.
func (o *Outputs) addVariables(ctx context.Context, call *command.Call, ref stepref.Ref, step project.Step, sink engine.Sink) error {
	_, reads, _ := stepref.ResolveEnv(step, o.session.in.Env)
	var sources []string
	for _, read := range reads {
		sources = lists.Union(sources, []string{read.Component})
	}
	u := o.forReads(ctx, ref, sources)
	values, missing, err := u.Resolve(step, o.session.in.Env)
	for _, read := range missing {
		if step == ref.Step() {
			return cmp.Or(u.Errs[read.Component], failure.Refusef("%s:%d: command.env: %s has no value; declare that output, or correct the name", step.File, read.Line, read))
		}
		sink(read.String() + " has no value")
	}
	for _, name := range values["env"].Keys() {
		call.Env = append(call.Env, name+"="+plainText(values["env"].Get(name)))
	}
	for _, read := range reads {
		if value, sensitive := u.LookupAsText(read.Component, read.Output); sensitive {
			for _, secret := range upstream.SecretsIn(value, u.Outputs) {
				call.Secrets = slices.Concat(call.Secrets, upstream.TextsOf(secret), []string{plainText(secret)})
			}
		}
	}
	call.Secrets = slices.DeleteFunc(call.Secrets, func(text string) bool { return len(text) < upstream.LeastSecret })
	return err
}

// plainText is a string itself, and JSON for any other value.
func plainText(v digest.Value) string {
	if text, ok := v.Text(); ok {
		return text
	}
	text, _ := v.MarshalJSON() // it was read from JSON
	return string(text)
}
