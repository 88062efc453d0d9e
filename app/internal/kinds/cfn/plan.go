package cfn

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/identity"
	"github.com/chant-bot/chant/app/internal/kinds/planfile"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// plan is the saved plan.
type plan struct {
	step

	File      string        `json:"file"`
	Body      string        `json:"body"`
	Secrets   []string      `json:"secrets"`
	Version   string        `json:"version"`   // of the stack
	ChangeSet string        `json:"changeSet"` // the name that the apply uses
	Digest    digest.Digest `json:"digest"`
	// Salt keeps the hash of the file from confirming a guessed secret.
	Salt string `json:"salt,omitempty"`
}

var errMoved = engine.Tell(errors.New("the stack, its account or a value that it reads is not as it was planned, so nothing was applied; plan again"))

// Plan implements kinds.Driver.
func (d driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	return d.Preview(ctx, t, nil, sink)
}

// Preview implements kinds.Previewer.
func (driver) Preview(ctx context.Context, t engine.Target, unknown []project.Read, sink engine.Sink) (engine.Planned, error) {
	p, err := newPlan(t)
	if err != nil {
		return engine.Planned{}, err
	}
	c, err := connect(t, p, sink)
	if err != nil {
		return engine.Planned{}, err
	}
	planned, err := c.makePlan(ctx, t, unknown)
	return planned, c.explain(ctx, err)
}

func newPlan(t engine.Target) (*plan, error) {
	if t.Instance != "" || t.Destroy {
		return nil, userError("cfn-deploy does not support pull request environments")
	}
	s, err := stepOf(t)
	if err != nil {
		return nil, err
	}
	projectDir, err := filepath.Rel(t.Worktree, t.ProjectDir)
	if err != nil {
		return nil, err
	}
	repo, err := os.OpenRoot(cmp.Or(t.Base, t.Worktree))
	if err != nil {
		return nil, err
	}
	defer repo.Close()
	name, data, err := s.read(repo.FS(), projectDir)
	if err != nil {
		return nil, err
	}
	source, err := parseTemplate(name, data)
	if err != nil {
		return nil, err
	}
	p := &plan{step: s, File: name, Body: source.body, ChangeSet: newName(applyPrefix)}
	secrets, e := []value{digest.ArrayOf(t.Secrets...)}, newEvaluator(source, source.parameterValues(s.Inputs), nil)
	for _, name := range source.noEcho() {
		secrets = append(secrets, e.refs[name])
	}
	walk(stringScalars(digest.ArrayOf(secrets...)), func(v value) {
		if text(v) != "" {
			p.Secrets = append(p.Secrets, text(v))
		}
	})
	return p, source.check()
}

func (c *client) makePlan(ctx context.Context, t engine.Target, unknown []project.Read) (engine.Planned, error) {
	for _, read := range unknown {
		if len(read.Path) < 2 || read.Path[0] == "secretInputs" {
			return engine.Planned{}, noPreview("a whole field is not known yet")
		}
		if t.PlanOnly = true; read.Path[0] != kinds.ImportPath {
			c.Inputs[read.Path[1]] = digest.StringOf(standInText)
		}
	}
	c.log("Planning stack " + c.Stack + " from " + c.File)
	live, err := c.settled(ctx)
	if err == nil {
		err = c.sweep(ctx)
	}
	if err != nil {
		return engine.Planned{}, err
	}
	set := &changeSet{name: newName(planPrefix)}
	d, err := c.compare(ctx, set, live, unknown)
	c.release(ctx, set)
	// These can be due to a stand-in, or to something that the upstream has yet to create.
	if len(unknown) > 0 && says(err, standInText, "EarlyValidation", "Fn::Select", "Fn::Cidr", "Unable to fetch parameters") {
		err = noPreview("CloudFormation needs the real values: " + c.mask(err.Error()))
	}
	if err != nil {
		return engine.Planned{}, err
	}
	return c.save(t, d)
}

func (c *client) checkStatus(s stack) error {
	next := map[types.StackStatus]string{
		types.StackStatusRollbackComplete:     "its creation failed, so run `aws cloudformation delete-stack",
		types.StackStatusRollbackFailed:       "its creation failed, so run `aws cloudformation delete-stack",
		types.StackStatusDeleteFailed:         "run `aws cloudformation delete-stack",
		types.StackStatusUpdateRollbackFailed: "run `aws cloudformation continue-update-rollback",
		types.StackStatusCreateFailed:         "run `aws cloudformation rollback-stack",
		types.StackStatusUpdateFailed:         "run `aws cloudformation rollback-stack",
	}[s.StackStatus]
	if next == "" {
		return nil
	}
	return userError("stack %s is in %s and cannot be updated; %s --stack-name %[1]s --region %[4]s` and plan again", c.Stack, s.StackStatus, next, c.api.Options().Region)
}

// compare creates a change set and works out what it would do. The caller releases the set.
func (c *client) compare(ctx context.Context, set *changeSet, live stack, unknown []project.Read) (d *diff, err error) {
	if err := cmp.Or(c.checkStatus(live), c.checkSecretInputs(), c.source.checkInputs(c.Inputs, c.previousSecrets(live))); err != nil {
		return nil, err
	}
	d = &diff{set: set, live: live, next: c.source}
	if d.previous, err = c.deployedTemplate(ctx, live, types.TemplateStageProcessed); err != nil {
		return nil, err
	}
	if err := c.standIns(d, unknown); err != nil {
		return nil, err
	}
	if err := c.create(ctx, set, live, d.next); err != nil {
		return nil, err
	}
	if d.where, err = arn.Parse(set.stackID); err != nil {
		return nil, err
	}
	if now, err := c.describe(ctx, c.Stack); err != nil || now.version() != live.version() {
		return nil, cmp.Or(err, errMoved)
	}
	if set.empty {
		if len(d.next.transforms()) == 0 && !same(d.previous.value, d.next.value) {
			c.warn(c.File + " differs from the deployed template, but CloudFormation finds nothing to update. The difference is deployed with the next change.")
		}
		return d, nil
	}
	if err := c.evaluate(ctx, d); err != nil {
		return nil, err
	}
	d.compareResources()
	// Set only now, because a resource may hold an older value. An output has its deployed one to compare.
	d.before.stackOutputs = d.after.stackOutputs
	d.compareStack(c.Stack, c.source)
	return d, cmp.Or(c.guardReplacements(d), c.guardExports(ctx, d))
}

// evaluate prepares the evaluators of both templates.
func (c *client) evaluate(ctx context.Context, d *diff) (err error) {
	if d.next, err = c.processed(ctx, d.set, d.live, d.next); err != nil {
		return err
	}
	original := d.previous
	if len(original.noEcho()) > 0 {
		if original, err = c.deployedTemplate(ctx, d.live, types.TemplateStageOriginal); err != nil {
			return err
		}
	}
	for _, t := range []*template{original, c.source} {
		d.inlinedSecrets = d.inlinedSecrets || t.inlinesParameters() && len(t.noEcho()) > 0
	}
	values, reported := c.parameterValues(d.next), resolved(d.set.parameters)
	for _, name := range d.next.noEcho() {
		delete(reported, name)
	}
	maps.Copy(values, reported)
	pseudo := pseudoParameters(d.where.Partition, d.where.Region, d.where.AccountID, c.Stack)
	d.before = newEvaluator(d.previous, resolved(d.live.Parameters), pseudo).mark(nil, append(d.previous.noEcho(), d.next.noEcho()...))
	d.after = newEvaluator(d.next, values, pseudo).mark(d.unknown, d.next.noEcho())
	d.exact = newEvaluator(d.next, values, pseudo).mark(d.unknown, nil)
	if d.exact.stackOutputs, err = c.readStackOutputs(ctx, d); err != nil {
		return err
	}
	d.after.stackOutputs = d.exact.stackOutputs
	if !calls(d.next.value, fnImport) && !calls(d.previous.value, fnImport) {
		return nil
	}
	exports, err := c.exports(ctx)
	d.before.exports, d.after.exports, d.exact.exports = exports, exports, exports
	if missing := d.exact.imports(); err == nil && len(missing) > 0 {
		return userError("%s: no stack exports %s; correct the name, or deploy its stack first", c.source.at(missing[0]), missing[0])
	}
	return err
}

// destination names the account and stack.
func (c *client) destination(d *diff) string {
	return strings.Join([]string{"cloudformation", d.where.AccountID, d.where.Region, c.Stack}, " ")
}

// ssmHash makes values from Parameter Store part of the source, since a plan may hide the attributes that they reach.
func (c *client) ssmHash(d *diff) string {
	values := resolved(d.set.parameters)
	maps.DeleteFunc(values, func(name, _ string) bool { return !isSSM(c.source.parameters().Get(name)) })
	if len(values) == 0 {
		return ""
	}
	return fmt.Sprintf(" ssm:%x", sha256.Sum256(fmt.Appendf(nil, "%q", values)))
}

// digestOf binds every value, for the check before the apply.
func (c *client) digestOf(d *diff) (digest.Digest, error) {
	var secrets []string
	for _, name := range keysOf(c.SecretInputs, nil) {
		secrets = append(secrets, c.secretValues()[name])
	}
	return c.digestWith(d, d.entries, secrets...)
}

func (c *client) digestWith(d *diff, all []changeset.Entry, secrets ...string) (digest.Digest, error) {
	entries, err := json.Marshal(all)
	if err != nil {
		return digest.Digest{}, err
	}
	return digest.Of(kindName, listOf(append([]string{c.destination(d), c.ssmHash(d), c.Body, digest.ObjectOf(c.Inputs).String(), string(entries)}, secrets...)))
}

func (c *client) save(t engine.Target, d *diff) (p engine.Planned, err error) {
	c.Version = d.live.version()
	if c.Digest, err = c.digestOf(d); err != nil {
		return p, err
	}
	p = engine.Planned{
		Target: t, NoChanges: len(d.entries) == 0, Moves: d.moves, Warnings: c.warnings, State: c.destination(d),
		Engine: c.destination(d) + " " + c.File + c.ssmHash(d),
	}
	if !p.NoChanges {
		p.Warnings = append(p.Warnings, c.source.warnings()...)
	}
	hideAll := len(t.Secrets) > 0 || d.inlinedSecrets
	for _, e := range d.entries {
		e = redacted(e, hideAll, d.secrets)
		unchanged := redacted(changeset.Entry{Attributes: d.identities[e.Address]}, hideAll, d.secrets)
		identity.Add(&p.Details, e, unchanged.Attributes)
		e.Member, e.Planner, e.Lexicon, e.Region = t.Member, planner, lexicon, d.where.Region
		p.Part.Entries = append(p.Part.Entries, e)
		c.log(fmt.Sprintf("%s %s (%s)", e.Action, e.Address, e.Type))
		for _, a := range e.Attributes {
			for _, line := range changes.Attribute(a) {
				c.log("  " + line.String())
			}
		}
	}
	public, err := c.publicDigest(d, p.Part.Entries)
	if err != nil {
		return p, err
	}
	p.Part.Member = changeset.Member{Member: t.Member, Planner: planner, Lexicon: lexicon, Status: changeset.Planned, PlanDigest: &public}
	err = planfile.Save(&p, c.plan)
	return p, err
}
