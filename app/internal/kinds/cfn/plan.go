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
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/app/internal/kinds"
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
	// Files has the nested and included files, by path.
	Files map[string]string `json:"files,omitempty"`

	Destroy bool `json:"destroy,omitempty"`
	// Deletes is the ID of the stack to destroy, or of a failed creation to delete first.
	Deletes  string            `json:"deletes,omitempty"`
	Versions string            `json:"versions,omitempty"` // the versions of the stacks to destroy
	Remains  []changeset.Entry `json:"remains,omitempty"`  // the resources that the failed creation left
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
	if p.Destroy {
		planned, err := c.planDestroy(ctx, t)
		return planned, c.report.explain(ctx, err)
	}
	planned, err := c.makePlan(ctx, t, unknown)
	return planned, c.report.explain(ctx, err)
}

func newPlan(t engine.Target) (*plan, error) {
	if t.Instance != "" {
		return nil, userError("cfn-deploy does not support pull request environments")
	}
	s, err := stepOf(t)
	if err != nil {
		return nil, err
	}
	p := &plan{step: s, ChangeSet: newName(applyPrefix), Destroy: t.Destroy, Files: map[string]string{}}
	p.addSecrets(digest.ArrayOf(t.Secrets...))
	if t.Destroy { // the deployed templates decide what is deleted
		p.Inputs = nil
		return p, nil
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
	b := newBundle(repo.FS(), p.Files)
	source, err := b.load(name, string(data))
	if err != nil {
		return nil, err
	}
	p.File = name
	p.Body = source.written
	s.visitOffline(newEvaluator(source, source.parameterValues(s.Inputs), nil), "", func(_ string, e *evaluator) {
		for _, name := range e.noEcho() {
			p.addSecrets(e.refs[name])
		}
	})
	return p, b.check()
}

func (p *plan) addSecrets(secrets value) {
	walk(stringScalars(secrets), func(v value) {
		if text(v) != "" {
			p.Secrets = append(p.Secrets, text(v))
		}
	})
}

func (c *client) makePlan(ctx context.Context, t engine.Target, unknown []project.Read) (engine.Planned, error) {
	for _, read := range unknown {
		if len(read.Path) < 2 || read.Path[0] == "secretInputs" {
			return engine.Planned{}, noPreview("a whole field is not known yet")
		}
		t.PlanOnly = true
		if read.Path[0] != kinds.ImportPath {
			c.Inputs[read.Path[1]] = digest.StringOf(standInText)
		}
	}
	c.report.log("Planning stack " + c.Stack + " from " + c.File)
	live, err := c.stacks.settled(ctx)
	if err == nil {
		err = c.sets.sweep(ctx)
	}
	if err == nil {
		err = c.planRecreation(ctx, live)
	}
	if err != nil {
		return engine.Planned{}, err
	}
	c.Version = live.version()
	set := &changeSet{name: newName(planPrefix)}
	d, err := c.compare(ctx, set, live, unknown)
	c.sets.release(ctx, set)
	// In a preview, these errors may come from a stand-in value, or from something that the upstream has yet to create.
	if len(unknown) > 0 && says(err, standInText, nestedFailure, "EarlyValidation", "Fn::Select", "Fn::Cidr", "Unable to fetch parameters") {
		err = noPreview("CloudFormation needs the real values: " + c.report.mask(err.Error()))
	}
	if err != nil {
		return engine.Planned{}, err
	}
	return c.save(t, d)
}

func (c *client) checkStatus(s stack) error {
	next := map[types.StackStatus]string{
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
	version := live.version()
	if c.Deletes != "" && aws.ToString(live.StackId) == c.Deletes { // a failed creation
		live = stack{}
	}
	if err := cmp.Or(c.checkStatus(live), c.checkSecretInputs(), c.source.checkInputs(c.Inputs, c.sets.previousSecrets(live))); err != nil {
		return nil, err
	}
	deployed, err := c.stacks.readTemplates(ctx, live)
	if err == nil && deployed.processed.nests() {
		err = c.stacks.readChildren(ctx, deployed)
	}
	if err != nil {
		return nil, err
	}
	d = newDiff(set, deployed, c.source)
	if err := c.standIns(d, unknown); err != nil {
		return nil, err
	}
	if err := c.sets.create(ctx, set, live, d.next); err != nil {
		return nil, err
	}
	d.where, err = arn.Parse(set.stackID)
	if err != nil {
		return nil, err
	}
	if now, err := c.stacks.describe(ctx, c.Stack); err != nil || now.version() != version {
		return nil, cmp.Or(err, errMoved)
	}
	if !set.empty {
		if err := c.listChanges(ctx, d); err != nil {
			return nil, err
		}
	}
	if len(d.entries) == 0 && len(c.source.transforms()) == 0 && !same(d.previous.value, d.next.value) {
		c.report.warn(c.File + " differs from the deployed template, but CloudFormation finds nothing to update. The difference is deployed with the next change.")
	}
	c.compareRole(d)
	d.entries = append(d.entries, c.Remains...)
	return d, nil
}

func (c *client) listChanges(ctx context.Context, d *diff) error {
	if err := c.evaluate(ctx, d); err != nil {
		return err
	}
	if d.inTree() {
		d.markRotated()
		if err := c.compareTree(ctx, d); err != nil {
			return err
		}
	} else {
		d.compareResources()
	}
	d.compareStack(c.Stack, c.source)
	return c.guard(ctx, d)
}

// evaluate prepares the evaluators of the root's templates.
func (c *client) evaluate(ctx context.Context, d *diff) (err error) {
	d.next, err = c.sets.processed(ctx, d)
	if err != nil {
		return err
	}
	for _, t := range []*template{d.live.original, c.source} {
		d.inlinedSecrets = d.inlinedSecrets || t.inlinesParameters() && len(t.noEcho()) > 0
	}
	values, reported := c.sets.parameterValues(d.next), resolved(d.set.parameters)
	for _, name := range d.next.noEcho() {
		delete(reported, name)
	}
	maps.Copy(values, reported)
	pseudo := pseudoParameters(d.where.Partition, d.where.Region, d.where.AccountID, c.Stack)
	d.before = newEvaluator(d.previous, resolved(d.live.Parameters), pseudo).mark(nil, append(d.previous.noEcho(), d.next.noEcho()...))
	d.after = newEvaluator(d.next, values, pseudo).mark(d.unknown, d.next.noEcho())
	d.exact = newEvaluator(d.next, values, pseudo).mark(d.unknown, nil)
	return c.readShared(ctx, d)
}

// readShared gives the evaluators the exports and outputs of other stacks.
func (c *client) readShared(ctx context.Context, d *diff) (err error) {
	d.exact.stackOutputs, err = c.readStackOutputs(ctx, d)
	if err != nil {
		return err
	}
	d.after.stackOutputs = d.exact.stackOutputs
	if !calls(d.next.value, fnImport) && !calls(d.previous.value, fnImport) {
		return nil
	}
	exports, err := c.stacks.exports(ctx)
	d.before.exports, d.after.exports, d.exact.exports = exports, exports, exports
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
	for _, child := range d.all()[1:] {
		for name, stored := range child.storedValues() {
			values[child.prefix+name] = stored
		}
	}
	if len(values) == 0 {
		return ""
	}
	return fmt.Sprintf(" ssm:%x", sha256.Sum256(fmt.Appendf(nil, "%q", values)))
}

// digestOf returns the digest of every planned value, secrets included, for the check before the apply.
func (c *client) digestOf(d *diff) (digest.Digest, error) {
	var secrets []string
	for _, name := range keysOf(c.SecretInputs, nil) {
		secrets = append(secrets, c.report.secretValues()[name])
	}
	return c.digestWith(d, d.entries, secrets...)
}

func (c *client) digestWith(d *diff, all []changeset.Entry, secrets ...string) (digest.Digest, error) {
	entries, err := json.Marshal(all)
	if err != nil {
		return digest.Digest{}, err
	}
	// The body covers the included files too, and the hashes of the children.
	return digest.Of(kindName, listOf(append([]string{c.destination(d) + c.roleHash(), c.ssmHash(d), c.source.body, digest.ObjectOf(c.Inputs).String(), string(entries)}, secrets...)))
}

func (c *client) save(t engine.Target, d *diff) (p engine.Planned, err error) {
	c.Digest, err = c.digestOf(d)
	if err != nil {
		return p, err
	}
	p = engine.Planned{
		Target: t, NoChanges: len(d.entries) == 0, Moves: d.moves, Warnings: c.report.warnings, State: c.destination(d),
		Engine: c.destination(d) + " " + c.File + c.ssmHash(d) + c.roleHash(),
	}
	if !p.NoChanges {
		for _, s := range d.all() {
			p.Warnings = append(p.Warnings, s.source.warnings(s.prefix)...)
		}
	}
	hideAll := len(t.Secrets) > 0 || d.inlinedSecrets
	for _, e := range d.entries {
		values := slices.Clone(e.Attributes)
		e = redacted(e, hideAll, d.secrets)
		unchanged := redacted(changeset.Entry{Attributes: d.identities[e.Address]}, hideAll, d.secrets)
		kinds.AddIdentity(&p.Details, e, unchanged.Attributes)
		e.Member, e.Planner, e.Lexicon, e.Region = t.Member, planner, lexicon, d.where.Region
		p.Part.Entries = append(p.Part.Entries, e)
		kinds.BindHidden(&p, e, values)
		c.report.log(fmt.Sprintf("%s %s (%s)", e.Action, e.Address, e.Type))
		for _, a := range e.Attributes {
			for _, line := range changes.Attribute(a) {
				c.report.log("  " + line.String())
			}
		}
	}
	public, err := c.publicDigest(d, p.Part.Entries)
	if err != nil {
		return p, err
	}
	p.Part.Member = changeset.Member{Member: t.Member, Planner: planner, Lexicon: lexicon, Status: changeset.Planned, PlanDigest: &public}
	err = kinds.SavePlan(&p, c.plan)
	return p, err
}
