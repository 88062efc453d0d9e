package cfn

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go"
)

// changeSetWriter creates change sets and reads them. It also deletes them, with the empty stacks that they leave.
type changeSetWriter struct {
	*plan

	api     *cf.Client
	bundle  *bundle
	source  *template
	report  *reporter
	stacks  *stackReader
	uploads *uploader
}

const (
	planPrefix  = "chant-plan-"
	applyPrefix = "chant-apply-"
)

func newName(prefix string) string { return prefix + strings.ToLower(rand.Text()[:12]) }

// changeSet is a change set, and what has to be removed with it.
type changeSet struct {
	name, stack string
	ownsStack   bool              // creating it also creates an empty stack
	uploads     []string          // keys
	handles     map[string]string // of the uploaded children, by URL
	executed    bool

	id, stackID string
	empty       bool
	parameters  []types.Parameter
	changes     map[string]types.ResourceChange // by logical ID
}

// temporary reports whether the change set is only read.
func (s *changeSet) temporary() bool { return strings.HasPrefix(s.name, planPrefix) }

// detached is for a request that must finish even if ctx is cancelled.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
}

// create makes the change set and reads it.
func (cw *changeSetWriter) create(ctx context.Context, set *changeSet, live stack, t *template) error {
	in := &cf.CreateChangeSetInput{
		ChangeSetName: &set.name, StackName: aws.String(cw.Stack), ChangeSetType: types.ChangeSetTypeUpdate,
		Capabilities: []types.Capability{types.CapabilityCapabilityNamedIam, types.CapabilityCapabilityAutoExpand},
	}
	if len(cw.bundle.byHandle) > 0 {
		in.IncludeNestedStacks = aws.Bool(true)
	}
	if !set.temporary() { // plans pass no role, so they need no iam:PassRole
		in.RoleARN = cw.role()
	}
	body := t.body
	if !live.deployed() {
		in.ChangeSetType, set.ownsStack = types.ChangeSetTypeCreate, live.StackId == nil
		if set.temporary() {
			// A temporary name means that a plan never deletes a stack that an apply or another plan uses.
			in.StackName, set.ownsStack, body = &set.name, true, t.named(cw.Stack)
		}
	}
	values := cw.parameterValues(t)
	for _, name := range keysOf(values, nil) {
		if !cw.Inputs[name].IsNull() {
			in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &name, ParameterValue: aws.String(values[name])})
		}
	}
	for _, name := range cw.previousSecrets(live) {
		in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &name, UsePreviousValue: aws.Bool(true)})
	}
	if err := cw.uploads.attach(ctx, set, in, body); err != nil {
		return err
	}
	set.stack, set.stackID = *in.StackName, aws.ToString(live.StackId)
	err := cw.submit(ctx, set, in)
	if says(err, "cannot be assumed") && set.id == "" && in.RoleARN == nil && cw.Role != "" { // the stack's old role is gone
		in.RoleARN = cw.role()
		err = cw.submit(ctx, set, in)
	}
	if needsSiblings(err) {
		cw.report.log(err.Error())
		err = cw.resubmitAlone(ctx, set, in)
	}
	set.empty = live.deployed() && isEmpty(err)
	if set.empty {
		set.parameters = live.Parameters
		return nil
	}
	return err
}

func (cw *changeSetWriter) submit(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput) error {
	whole, cancel := detached(ctx) // if cancelled, the change set could appear after cleanup
	defer cancel()
	in.ClientToken = aws.String(rand.Text())
	out, err := cw.api.CreateChangeSet(whole, in)
	if err != nil {
		return err
	}
	set.id = aws.ToString(out.Id)
	set.stackID = aws.ToString(out.StackId)
	return cw.read(ctx, set)
}

// read waits for the change set and lists its changes. It asks twice, because the answer with
// property values leaves out resources that the service cannot validate.
func (cw *changeSetWriter) read(ctx context.Context, set *changeSet) error {
	err := poll(ctx, func() (bool, error) {
		out, err := cw.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &set.id})
		if err != nil || out.Status == types.ChangeSetStatusCreatePending || out.Status == types.ChangeSetStatusCreateInProgress {
			return false, err
		}
		set.stackID = cmp.Or(set.stackID, aws.ToString(out.StackId))
		set.parameters = out.Parameters
		if out.Status != types.ChangeSetStatusCreateComplete {
			return false, &smithy.GenericAPIError{Code: "ValidationError", Message: cw.withCauses(ctx, set, cmp.Or(aws.ToString(out.StatusReason), string(out.Status)))}
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	set.changes, err = cw.stacks.changes(ctx, set, false)
	if err != nil {
		return err
	}
	valued, err := cw.stacks.changes(ctx, set, true)
	for id, change := range valued {
		if plain, ok := set.changes[id]; ok {
			plain.BeforeContext, plain.AfterContext = change.BeforeContext, change.AfterContext
			change = plain
		}
		set.changes[id] = change
	}
	return err
}

// processed returns the template as its transforms expanded it.
func (cw *changeSetWriter) processed(ctx context.Context, d *diff) (*template, error) {
	t := d.next
	set := d.set
	if len(t.transforms()) == 0 {
		return t, nil
	}
	out, err := cw.api.GetTemplate(ctx, &cf.GetTemplateInput{ChangeSetName: &set.id, StackName: &set.stackID, TemplateStage: types.TemplateStageProcessed})
	if err != nil {
		return nil, err
	}
	body := aws.ToString(out.TemplateBody)
	if strings.Contains(body, standInText) {
		return nil, noPreview("a transform uses an unknown value")
	}
	if t, err = parseTemplate(t.file+" (expanded)", []byte(body)); err != nil {
		return nil, err
	}
	t.restoreHandles(func(url string) string { return set.handles[url] })
	if t, err = parseTemplate(t.file, []byte(cw.stableNames(d).Replace(t.body))); err != nil {
		return nil, err
	}
	cw.bundle.adopt(t)
	return t, t.check()
}

// stableNames replaces the names and IDs of new stacks, which differ between the plan and the apply.
func (cw *changeSetWriter) stableNames(d *diff) *strings.Replacer {
	var pairs []string
	for ; d != nil && !d.live.deployed(); d = d.parent {
		name := cw.Stack
		if d.parent != nil {
			name = "${AWS::StackName}"
		}
		pairs = append(pairs, d.set.stackID, "${AWS::StackId}", d.set.stack, name)
	}
	return strings.NewReplacer(pairs...)
}
