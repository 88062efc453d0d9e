package cfn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/awsenv"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// client serves one call of the driver.
type client struct {
	*plan

	api         *cf.Client
	credentials []string
	vars        awsenv.Vars
	sink        engine.Sink
	store       func() (*s3.Client, error)
	bundle      *bundle
	source      *template
	warnings    []string
}

func connect(t engine.Target, p *plan, sink engine.Sink) (*client, error) {
	c := &client{plan: p, credentials: t.Credentials, vars: awsenv.Parse(t.Credentials), sink: sink}
	config, err := c.vars.Config("CLOUDFORMATION", p.Region)
	if err != nil {
		return nil, userError("%s", c.mask(err.Error()))
	}
	c.api = cf.NewFromConfig(config, func(o *cf.Options) {
		// Throttling is routine while polling, and must not use up a retry quota.
		o.Retryer = retry.NewStandard(func(o *retry.StandardOptions) { o.RateLimiter = ratelimit.None })
	})
	c.store = sync.OnceValues(func() (*s3.Client, error) { return c.vars.S3(p.Region) })
	c.bundle = newBundle(nil, p.Files)
	c.source, err = c.bundle.load(p.File, p.Body)
	return c, err
}

func (c *client) mask(s string) string {
	return exec.Mask(s, slices.AppendSeq(slices.Clone(c.Secrets), maps.Values(c.secretValues())))
}

func (c *client) log(line string) {
	if c.sink != nil {
		c.sink(c.mask(line))
	}
}

func (c *client) warn(line string) {
	c.warnings = append(c.warnings, c.mask(line))
	c.log("Warning: " + line)
}

// says reports whether the service answered with one of some codes or phrases.
func says(err error, phrases ...string) bool {
	answer, ok := errors.AsType[smithy.APIError](err)
	return ok && slices.ContainsFunc(phrases, func(s string) bool { return strings.Contains(answer.ErrorCode()+": "+answer.ErrorMessage(), s) })
}

// culprit finds the name or path that a message of the service is about.
var culprit = regexp.MustCompile(`(?:\[/?|'|export named |undefined resource )([\w:/-]+)`)

// explain words an error for users, without secrets.
func (c *client) explain(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	op, called := errors.AsType[*smithy.OperationError](err)
	answer, answered := errors.AsType[smithy.APIError](err)
	_, told := errors.AsType[*engine.Told](err)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, kinds.ErrNoPreview):
		return err
	case called && says(err, "AccessDenied"):
		message = fmt.Sprintf("%s %s was denied: %s; grant it to these credentials (see docs/reference/cloudformation.md)", op.Service(), op.Operation(), answer.ErrorMessage())
	case says(err, "ChangeSetNotFound"):
		message = errMoved.Error()
	case says(err, "ValidationError") && c.File != "":
		var words []string
		if found := culprit.FindStringSubmatch(answer.ErrorMessage()); found != nil {
			words = strings.Split(found[1], "/")
		}
		message = fmt.Sprintf("%s: CloudFormation rejected stack %s: %s; correct the template or its inputs", c.source.at(words...), c.Stack, strings.TrimSuffix(answer.ErrorMessage(), "."))
	case called || answered:
		message += "; check the credentials, region and endpoint, and try again"
	case !told:
		return err
	}
	return userError("%s", c.mask(message))
}

// poll calls done, less and less often, until it reports true or fails.
func poll(ctx context.Context, done func() (bool, error)) error {
	for delay := 10 * time.Millisecond; ; delay = min(4*delay, 5*time.Second) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(delay):
		}
	}
}

// stack is zero if there is no such stack.
type stack struct{ types.Stack }

func (s stack) deployed() bool {
	return s.StackId != nil && s.StackStatus != types.StackStatusReviewInProgress && s.StackStatus != types.StackStatusDeleteComplete
}

func (s stack) busy() bool {
	return s.deployed() && strings.HasSuffix(string(s.StackStatus), "_IN_PROGRESS")
}

// version changes with every operation on the stack.
func (s stack) version() string {
	if !s.deployed() {
		return ""
	}
	return fmt.Sprint(*s.StackId, s.StackStatus, aws.ToString(s.ChangeSetId), aws.ToTime(s.LastUpdatedTime).UnixMilli())
}

// from reports whether the stack's last operation executed the named change set.
func (s stack) from(changeSet string) bool {
	return s.deployed() && strings.Contains(aws.ToString(s.ChangeSetId), "/"+changeSet+"/")
}

func resolved(parameters []types.Parameter) map[string]string {
	values := map[string]string{}
	for _, p := range parameters {
		values[aws.ToString(p.ParameterKey)] = aws.ToString(cmp.Or(p.ResolvedValue, p.ParameterValue))
	}
	return values
}

func (c *client) describe(ctx context.Context, name string) (stack, error) {
	out, err := c.api.DescribeStacks(ctx, &cf.DescribeStacksInput{StackName: &name})
	if says(err, "ValidationError") && says(err, "does not exist") {
		return stack{}, nil
	}
	if err != nil || len(out.Stacks) == 0 {
		return stack{}, err
	}
	return stack{out.Stacks[0]}, nil
}

// settled waits until no operation is running on the stack.
func (c *client) settled(ctx context.Context) (s stack, err error) {
	err = poll(ctx, func() (bool, error) {
		last := s.StackStatus
		if s, err = c.describe(ctx, c.Stack); s.busy() && s.StackStatus != last {
			c.log("Waiting for stack " + c.Stack + ", which is in " + string(s.StackStatus))
		}
		return !s.busy(), err
	})
	return s, err
}

func (c *client) exports(ctx context.Context) (fields, error) {
	all := fields{}
	for pages := cf.NewListExportsPaginator(c.api, &cf.ListExportsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Exports {
			all[aws.ToString(e.Name)] = digest.StringOf(aws.ToString(e.Value))
		}
	}
	return all, nil
}

func (c *client) importers(ctx context.Context, export string) (stacks []string, err error) {
	for pages := cf.NewListImportsPaginator(c.api, &cf.ListImportsInput{ExportName: &export}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if says(err, "is not imported by any stack") {
			break
		}
		if err != nil {
			return nil, err
		}
		stacks = append(stacks, page.Imports...)
	}
	return stacks, nil
}
