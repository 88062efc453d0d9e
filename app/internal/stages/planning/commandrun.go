package planning

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// OnFailure returns the commands to run after a step has failed. There are none while a pull request environment is
// destroyed.
func (s *Session) OnFailure(ref stepref.Ref) []project.Step {
	if s.in.destroysInstance() {
		return nil
	}
	return slices.DeleteFunc(ref.Component.OnFailure(ref.Step()), func(step project.Step) bool { return !step.IsCommand() })
}

// RunCommand runs a command with the current outputs. step is either ref's own step, or one of its onFailure commands.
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
	call := kinds.CommandCall{
		Command: declared, Checkout: s.in.Checkout.Dir, Dir: s.in.Project.Dir, Files: files.Files(), Credentials: identity[0].Credentials, Ready: ready,
		Env: []string{"CHANT_ENV=" + s.in.Env.Name, "CHANT_COMPONENT=" + ref.Component.Name, "CHANT_STEP=" + ref.Member()},
	}
	if err := o.addVariables(ctx, &call, ref, step, sink); err != nil {
		return err
	}
	err = kinds.RunCommand(ctx, s.Drivers.Runtime(s.purpose), call, sink)
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return repository.Refusef("%s:%d: %v", step.File, step.Line, told)
	}
	return err
}

// addVariables adds a command's "env" to its call. A missing output is an error, except in an onFailure command.
func (o *Outputs) addVariables(ctx context.Context, call *kinds.CommandCall, ref stepref.Ref, step project.Step, sink engine.Sink) error {
	_, reads, _ := stepref.ResolveEnv(step, o.session.in.Env)
	var sources []string
	for _, read := range reads {
		sources = lists.Union(sources, []string{read.Component})
	}
	u := o.forReads(ctx, ref, sources)
	values, missing, err := u.Resolve(step, o.session.in.Env)
	for _, read := range missing {
		if step == ref.Step() {
			return cmp.Or(u.Errs[read.Component], repository.Refusef("%s:%d: command.env: %s has no value; declare that output, or correct the name", step.File, read.Line, read))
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
	call.Secrets = slices.DeleteFunc(call.Secrets, func(text string) bool { return len(text) < upstream.MinSecretLength })
	return err
}

// plainText returns a string without quotes, and any other value as JSON.
func plainText(v digest.Value) string {
	if text, ok := v.Text(); ok {
		return text
	}
	text, _ := v.MarshalJSON() // cannot fail, because the value was decoded from JSON
	return string(text)
}
