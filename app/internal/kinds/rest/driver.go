package rest

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

type driver struct{ Spec }

type savedPlan struct {
	Source  Source        `json:"source"`
	History History       `json:"history"`
	Digest  digest.Digest `json:"digest"`
	// Salt keeps the hash of the file from confirming a guessed secret.
	Salt string `json:"salt,omitempty"`
}

// session is an open deployment of a target.
type session struct {
	Deployment

	target engine.Target
	sink   engine.Sink
	// listedSecrets are those of the versions that were listed.
	listedSecrets []string
}

func varsOf(t engine.Target) Vars {
	vars := Vars{}
	for _, pair := range t.Credentials {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = value
	}
	return vars
}

func (s session) secrets() []string {
	texts := slices.Clone(s.listedSecrets)
	if s.Deployment != nil {
		texts = append(texts, s.Secrets()...)
	}
	values := slices.Clone(s.target.Secrets)
	for _, version := range s.target.Earlier {
		values = append(values, version.Secrets...)
	}
	for _, v := range values {
		texts = append(texts, Text(v))
	}
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

func (s session) mask(text string) string { return exec.Mask(text, s.secrets()) }

func (s session) log(line string) {
	if s.sink != nil {
		s.sink(s.mask(line))
	}
}

func (s session) tell(ctx context.Context, err error) error {
	return cmp.Or(ctx.Err(), kinds.Masked(s.mask(err.Error()), err))
}

// changes plans the writes and then the deletions. A destroy opens no deployment.
func (d driver) changes(ctx context.Context, s *session, src Source, h History) (Plan, error) {
	past, err := d.past(ctx, s, src, h)
	if err != nil {
		return Plan{}, err
	}
	p := Plan{Target: past.now.Target}
	if !h.Destroy {
		src.Past = past
		s.Deployment, err = d.Open(ctx, src, varsOf(s.target))
		if err == nil {
			p, err = s.Plan(ctx)
		}
	}
	if err == nil {
		err = past.prune(ctx, &p)
	}
	return p, err
}

func (d driver) plan(ctx context.Context, t engine.Target, src Source, h History, sink engine.Sink) (s session, p Plan, sum digest.Digest, err error) {
	s = session{target: t, sink: sink}
	p, err = d.changes(ctx, &s, src, h)
	if err != nil {
		return s, p, sum, s.tell(ctx, err)
	}
	subject := []digest.Value{digest.StringOf(p.Target)}
	for _, c := range p.listed() {
		subject = append(subject, digest.StringOf(c.Address+" "+string(c.Action())+c.identity))
		for _, a := range c.Attributes { // as text, which keeps large numbers exact
			subject = append(subject, digest.ArrayOf(digest.StringOf(a.Path), digest.StringOf(a.Before.String()), digest.StringOf(a.After.String())))
		}
	}
	sum, err = digest.Of(d.Name, digest.ArrayOf(subject...))
	return s, p, sum, err
}

// Plan implements kinds.Driver.
func (d driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	src, err := d.source(t)
	if t.Instance != "" {
		err = fmt.Errorf("%s cannot deploy a copy for a pull request", d.Name)
	}
	if err != nil {
		return engine.Planned{}, session{target: t}.tell(ctx, err)
	}
	h, err := d.history(t)
	if err != nil {
		return engine.Planned{}, session{target: t}.tell(ctx, err)
	}
	s, p, sum, err := d.plan(ctx, t, src, h, sink)
	if err != nil {
		return engine.Planned{}, err
	}
	out := engine.Planned{Target: t, Engine: s.mask(p.Target), State: d.Name + " " + t.Member, NoChanges: true, Moves: p.Moves, Warnings: s.warnings(p)}
	out.Part.Member = changeset.Member{Member: t.Member, Planner: "chant", Lexicon: d.Lexicon, Scope: out.Engine, Status: changeset.Planned, PlanDigest: &sum}
	if out.Engine != p.Target {
		out.Engine += fmt.Sprintf(" %x", sha256.Sum256([]byte(p.Target)))
	}
	for _, c := range p.listed() {
		e := changeset.Entry{Member: t.Member, Planner: "chant", Lexicon: d.Lexicon, Address: s.mask(c.Address), Type: c.Type, Action: c.Action(), Attributes: s.shown(c)}
		out.Part.Entries, out.NoChanges = append(out.Part.Entries, e), out.NoChanges && e.Action == changeset.NoOp
		kinds.BindHidden(&out, e, c.Attributes)
		kinds.AddIdentity(&out.Details, e, s.shown(Change{Attributes: kinds.IdentityBeside(c.Attributes, c.Declared)}))
		s.log(string(e.Action) + " " + c.Address)
		if len(c.Unmanaged) > 0 {
			s.log("  keeps " + strings.Join(c.Unmanaged, ", "))
		}
	}
	src.Denied = p.Denied
	saved := savedPlan{Source: src, History: h, Digest: sum}
	if p.private() {
		public, err := d.publicDigest(src, out.Engine, out.Part.Entries)
		if err != nil {
			return engine.Planned{}, err
		}
		out.Part.Member.PlanDigest, saved.Salt = &public, rand.Text()
	}
	err = kinds.SavePlan(&out, saved)
	return out, err
}

// warnings returns a plan's warnings, and adds what its attributes cannot show: that a hidden value is removed, and which
// fields keep their values although the files do not set them.
func (s session) warnings(p Plan) []string {
	all := slices.Clone(p.Warnings)
	var unmanaged []string
	for _, c := range p.Changes {
		for i, a := range s.shown(c) {
			if a.Sensitive && c.Attributes[i].After.IsAbsent() {
				all = append(all, c.Address+": "+a.Path+" is removed.")
			}
		}
		if len(c.Staying) > 0 {
			all = append(all, c.Address+": these fields have left the files, and keep their values because chant cannot reset them: "+strings.Join(c.Staying, ", ")+".")
		}
		for _, path := range c.Unmanaged {
			unmanaged = append(unmanaged, path+" of "+c.Address)
		}
	}
	if len(unmanaged) > 0 {
		all = append(all, "Fields that the template leaves out keep their values, such as "+strings.Join(unmanaged[:min(len(unmanaged), 2)], " and ")+
			". The log lists them all. To remove one, set it to null or an empty value.")
	}
	for i, warning := range all {
		all[i] = s.mask(warning)
	}
	return all
}

var secretPath = regexp.MustCompile(`(?i)(password|connectionstring|(client|shared)secret|(access|account|api|shared|private)_?key)("\]\.value)?$|protectedsettings`)

func (s session) shown(c Change) []changeset.Attribute {
	shown, secrets := slices.Clone(c.Attributes), s.secrets()
	for i, a := range shown {
		shown[i].Before, shown[i].After = hideTexts("", redact.Value(a.Before)), hideTexts("", redact.Value(a.After))
		// A value that is removed has often moved to a secret store.
		if c.conceals(a) || removesValue(a) && strings.HasSuffix(a.Path, "].value") {
			shown[i].Before = digest.StringOf(redact.Mark)
		}
		named := (secretPath.MatchString(a.Path) || redact.SecretName(a.Path)) && a.After.Kind() != digest.Bool
		switch unknown := Contains(a.After, Unknown); {
		case a.Sensitive || named || len(s.target.Secrets) > 0 || Contains(a.After, secrets...) || Contains(a.Before, secrets...):
			shown[i] = changeset.Attribute{Path: s.mask(a.Path), Sensitive: true, Unknown: unknown}
		case unknown:
			shown[i].After, shown[i].Unknown = digest.Value{}, true
		}
	}
	return shown
}

// hideTexts redacts each string by itself, so that a reviewer still sees the rest of a list.
func hideTexts(key string, v digest.Value) digest.Value {
	switch text, _ := v.Text(); {
	case text != "" && redact.SecretName(key):
		return digest.StringOf(redact.Mark)
	case text != "":
		return digest.StringOf(redact.Text(text))
	case v.Kind() == digest.Object:
		fields := Fields(v)
		for name, field := range fields {
			fields[name] = hideTexts(name, field)
		}
		return digest.ObjectOf(fields)
	case v.Kind() == digest.Array:
		items := Items(v)
		for i, item := range items {
			items[i] = hideTexts(key, item)
		}
		return digest.ArrayOf(items...)
	}
	return v
}

// Apply implements kinds.Driver.
func (d driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	saved, err := kinds.LoadPlan[savedPlan](planned)
	if err != nil {
		return engine.Outcome{}, err
	}
	progress := run.Progress{Rest: record.OutcomeNotStarted}
	target := planned.Target
	target.Claimed = func(context.Context) (map[string]string, error) { return saved.History.Claims, nil }
	s, p, sum, err := d.plan(ctx, target, saved.Source, saved.History, sink)
	if err != nil {
		return engine.Outcome{Error: err.Error(), Progress: progress}, nil //nolint:nilerr // a failed apply is an outcome
	}
	if !digest.Same(sum, saved.Digest) {
		return engine.Outcome{Moved: true, Error: "the resources changed after the plan, or the apply credentials name another target; nothing was applied"}, nil
	}
	return kinds.ApplyPlan(planned, func() engine.Outcome {
		for _, c := range p.Changes {
			if c.Action() == changeset.NoOp {
				continue
			}
			if err := kinds.BeginWrite(planned, s.mask(c.Address)); err != nil {
				return engine.Outcome{Error: "the apply stopped, because its progress cannot be stored", Fault: err, Progress: progress}
			}
			s.log(string(c.Action()) + " " + c.Address)
			if err := c.Write(ctx); err != nil {
				progress.End(s.mask(c.Address), record.OutcomeFailed)
				if ctx.Err() != nil { // cancelled, but the cloud may still finish the write
					progress.LoseProcess()
				}
				return engine.Outcome{Error: s.mask(err.Error()), Progress: progress}
			}
			progress.End(s.mask(c.Address), record.OutcomeApplied)
		}
		if saved.History.Destroy {
			return engine.Outcome{}
		}
		outputs, err := s.Outputs(ctx)
		if err != nil {
			return engine.Outcome{Error: s.mask("applied, but its outputs cannot be read: " + err.Error()), Progress: progress}
		}
		return engine.Outcome{Outputs: outputs}
	})
}

// Recover implements kinds.Driver. After an unknown outcome, a new plan reads what happened.
func (driver) Recover(_ context.Context, p engine.Planned) (engine.Outcome, bool, error) {
	return kinds.RecoverApply(p)
}

// Outputs implements kinds.Driver.
func (d driver) Outputs(ctx context.Context, t engine.Target) (outputs map[string]engine.Output, err error) {
	s := session{target: t}
	src, err := d.source(t)
	if err == nil {
		s.Deployment, err = d.Open(ctx, src, varsOf(t))
	}
	if err == nil {
		outputs, err = s.Outputs(ctx)
	}
	if err != nil {
		return nil, s.tell(ctx, err)
	}
	return outputs, nil
}
