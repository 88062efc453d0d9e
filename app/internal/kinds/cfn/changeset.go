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
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
)

const (
	planPrefix  = "chant-plan-"
	applyPrefix = "chant-apply-"

	maxBody   = 51200
	maxUpload = 1 << 20
)

func newName(prefix string) string { return prefix + strings.ToLower(rand.Text()[:12]) }

// changeSet is a change set, and what has to be removed with it.
type changeSet struct {
	name, stack string
	ownsStack   bool // creating it also creates an empty stack
	uploaded    bool
	executed    bool

	id, stackID string
	empty       bool
	parameters  []types.Parameter
	changes     map[string]types.ResourceChange // by logical ID
}

// detached is for a request that must finish even if ctx is cancelled.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
}

// create makes the change set and reads it.
func (c *client) create(ctx context.Context, set *changeSet, live stack, t *template) error {
	in := &cf.CreateChangeSetInput{
		ChangeSetName: &set.name, ClientToken: aws.String(rand.Text()), StackName: aws.String(c.Stack), ChangeSetType: types.ChangeSetTypeUpdate,
		Capabilities: []types.Capability{types.CapabilityCapabilityNamedIam, types.CapabilityCapabilityAutoExpand},
	}
	body := t.body
	if !live.deployed() {
		in.ChangeSetType, set.ownsStack = types.ChangeSetTypeCreate, live.StackId == nil
		if strings.HasPrefix(set.name, planPrefix) {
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
	whole, cancel := detached(ctx) // or the change set could appear after its removal
	defer cancel()
	out, err := c.api.CreateChangeSet(whole, in)
	if err == nil {
		set.id, set.stackID = aws.ToString(out.Id), aws.ToString(out.StackId)
		err = c.read(ctx, set)
	}
	if set.empty = live.deployed() && says(err, "didn't contain changes", "No updates are to be performed"); set.empty {
		set.parameters = live.Parameters
		return nil
	}
	return err
}

// attach adds the template to a request, through S3 if it is large.
func (c *client) attach(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput, body string) error {
	switch {
	case len(body) <= maxBody:
		in.TemplateBody = &body
		return nil
	case len(body) > maxUpload:
		return userError("%s is over CloudFormation's limit of 1 MB; split it into several stacks", c.File)
	case c.Bucket == "":
		return userError(`%s takes %d bytes, and CloudFormation accepts %d directly; set "templateBucket" to an S3 bucket in the stack's region`, c.File, len(body), maxBody)
	}
	store, err := c.vars.S3(c.Region)
	if err != nil {
		return err
	}
	if _, err := store.PutObject(ctx, &s3.PutObjectInput{Bucket: &c.Bucket, Key: &set.name, Body: strings.NewReader(body)}); err != nil {
		return err
	}
	set.uploaded = true
	signed, err := s3.NewPresignClient(store).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: &c.Bucket, Key: &set.name})
	if err != nil {
		return err
	}
	address, _, _ := strings.Cut(signed.URL, "?")
	in.TemplateURL = &address
	return nil
}

// read waits for the change set and lists its changes. It asks twice, because the answer with
// property values leaves out resources that the service cannot validate.
func (c *client) read(ctx context.Context, set *changeSet) error {
	err := poll(ctx, func() (bool, error) {
		out, err := c.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &set.id})
		if err != nil || out.Status == types.ChangeSetStatusCreatePending || out.Status == types.ChangeSetStatusCreateInProgress {
			return false, err
		}
		if set.parameters = out.Parameters; out.Status != types.ChangeSetStatusCreateComplete {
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
func (c *client) processed(ctx context.Context, set *changeSet, live stack, t *template) (*template, error) {
	if len(t.transforms()) == 0 {
		return t, nil
	}
	out, err := c.api.GetTemplate(ctx, &cf.GetTemplateInput{ChangeSetName: &set.id, StackName: &set.stackID, TemplateStage: types.TemplateStageProcessed})
	if err != nil {
		return nil, err
	}
	body := aws.ToString(out.TemplateBody)
	if !live.deployed() { // the plan and the apply use different stacks
		body = strings.NewReplacer(set.stackID, "${AWS::StackId}", set.stack, c.Stack).Replace(body)
	}
	if strings.Contains(body, standInText) {
		return nil, noPreview("a transform uses an unknown value")
	}
	if t, err = parseTemplate(t.file+" (expanded)", []byte(body)); err != nil {
		return nil, err
	}
	return t, t.check()
}
