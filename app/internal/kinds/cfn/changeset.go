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
func (c *client) create(ctx context.Context, set *changeSet, live stack, t *template) error {
	in := &cf.CreateChangeSetInput{
		ChangeSetName: &set.name, StackName: aws.String(c.Stack), ChangeSetType: types.ChangeSetTypeUpdate,
		Capabilities: []types.Capability{types.CapabilityCapabilityNamedIam, types.CapabilityCapabilityAutoExpand},
	}
	if len(c.bundle.byHandle) > 0 {
		in.IncludeNestedStacks = aws.Bool(true)
	}
	if !set.temporary() { // so that the plan credentials need no iam:PassRole
		in.RoleARN = c.role()
	}
	body := t.body
	if !live.deployed() {
		in.ChangeSetType, set.ownsStack = types.ChangeSetTypeCreate, live.StackId == nil
		if set.temporary() {
			// A temporary name means that a plan never deletes a stack that an apply or another plan uses.
			in.StackName, set.ownsStack, body = &set.name, true, t.named(c.Stack)
		}
	}
	values := c.parameterValues(t)
	for _, name := range keysOf(values, nil) {
		if !c.Inputs[name].IsNull() {
			in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &name, ParameterValue: aws.String(values[name])})
		}
	}
	for _, name := range c.previousSecrets(live) {
		in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &name, UsePreviousValue: aws.Bool(true)})
	}
	if err := c.attach(ctx, set, in, body); err != nil {
		return err
	}
	set.stack, set.stackID = *in.StackName, aws.ToString(live.StackId)
	err := c.submit(ctx, set, in)
	if says(err, "cannot be assumed") && set.id == "" && in.RoleARN == nil && c.Role != "" { // the stack's old role is gone
		in.RoleARN = c.role()
		err = c.submit(ctx, set, in)
	}
	if needsSiblings(err) {
		c.log(err.Error())
		err = c.resubmitAlone(ctx, set, in)
	}
	set.empty = live.deployed() && isEmpty(err)
	if set.empty {
		set.parameters = live.Parameters
		return nil
	}
	return err
}

func (c *client) submit(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput) error {
	whole, cancel := detached(ctx) // or the change set could appear after its removal
	defer cancel()
	in.ClientToken = aws.String(rand.Text())
	out, err := c.api.CreateChangeSet(whole, in)
	if err != nil {
		return err
	}
	set.id = aws.ToString(out.Id)
	set.stackID = aws.ToString(out.StackId)
	return c.read(ctx, set)
}

// read waits for the change set and lists its changes. It asks twice, because the answer with
// property values leaves out resources that the service cannot validate.
func (c *client) read(ctx context.Context, set *changeSet) error {
	err := poll(ctx, func() (bool, error) {
		out, err := c.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &set.id})
		if err != nil || out.Status == types.ChangeSetStatusCreatePending || out.Status == types.ChangeSetStatusCreateInProgress {
			return false, err
		}
		set.stackID = cmp.Or(set.stackID, aws.ToString(out.StackId))
		set.parameters = out.Parameters
		if out.Status != types.ChangeSetStatusCreateComplete {
			return false, &smithy.GenericAPIError{Code: "ValidationError", Message: c.withCauses(ctx, set, cmp.Or(aws.ToString(out.StatusReason), string(out.Status)))}
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	if set.changes, err = c.changes(ctx, set, false); err != nil {
		return err
	}
	valued, err := c.changes(ctx, set, true)
	for id, change := range valued {
		if plain, ok := set.changes[id]; ok {
			plain.BeforeContext, plain.AfterContext = change.BeforeContext, change.AfterContext
			change = plain
		}
		set.changes[id] = change
	}
	return err
}

func (c *client) changes(ctx context.Context, set *changeSet, values bool) (map[string]types.ResourceChange, error) {
	all := map[string]types.ResourceChange{}
	for in := (&cf.DescribeChangeSetInput{ChangeSetName: &set.id, IncludePropertyValues: &values}); ; {
		page, err := c.api.DescribeChangeSet(ctx, in)
		if err != nil {
			return nil, err
		}
		for _, change := range page.Changes {
			if r := change.ResourceChange; r != nil {
				all[aws.ToString(r.LogicalResourceId)] = *r
			}
		}
		if in.NextToken = page.NextToken; aws.ToString(in.NextToken) == "" {
			return all, nil
		}
	}
}

// processed returns the template as its transforms expanded it.
func (c *client) processed(ctx context.Context, d *diff) (*template, error) {
	t := d.next
	set := d.set
	if len(t.transforms()) == 0 {
		return t, nil
	}
	out, err := c.api.GetTemplate(ctx, &cf.GetTemplateInput{ChangeSetName: &set.id, StackName: &set.stackID, TemplateStage: types.TemplateStageProcessed})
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
	if t, err = parseTemplate(t.file, []byte(c.stableNames(d).Replace(t.body))); err != nil {
		return nil, err
	}
	c.bundle.adopt(t)
	return t, t.check()
}

// stableNames replaces the names and IDs of new stacks, which differ between the plan and the apply.
func (c *client) stableNames(d *diff) *strings.Replacer {
	var pairs []string
	for ; d != nil && !d.live.deployed(); d = d.parent {
		name := c.Stack
		if d.parent != nil {
			name = "${AWS::StackName}"
		}
		pairs = append(pairs, d.set.stackID, "${AWS::StackId}", d.set.stack, name)
	}
	return strings.NewReplacer(pairs...)
}
