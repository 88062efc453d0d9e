package cfn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	"github.com/chant-bot/chant/app/internal/kinds/awsenv"
	"github.com/chant-bot/chant/engine"
)

// client serves one call of the driver. It makes a plan, and checks it again before an apply.
type client struct {
	*plan

	api         *cf.Client
	credentials []string
	vars        awsenv.Vars
	bundle      *bundle
	source      *template

	report   *reporter
	stacks   *stackReader
	uploads  *uploader
	sets     *changeSetWriter
	executor *executor
}

func connect(t engine.Target, p *plan, sink engine.Sink) (*client, error) {
	c := &client{plan: p, credentials: t.Credentials, vars: awsenv.Parse(t.Credentials)}
	c.report = &reporter{plan: p, vars: c.vars, sink: sink}
	config, err := c.vars.Config("CLOUDFORMATION", p.Region)
	if err != nil {
		return nil, userError("%s", c.report.mask(err.Error()))
	}
	c.api = cf.NewFromConfig(config, func(o *cf.Options) {
		// Throttling is routine while polling, and must not use up a retry quota.
		o.Retryer = retry.NewStandard(func(o *retry.StandardOptions) { o.RateLimiter = ratelimit.None })
	})
	store := sync.OnceValues(func() (*s3.Client, error) { return c.vars.S3(p.Region) })
	c.bundle = newBundle(nil, p.Files)
	c.source, err = c.bundle.load(p.File, p.Body)
	c.report.source = c.source
	c.stacks = &stackReader{plan: p, api: c.api, report: c.report}
	c.uploads = &uploader{plan: p, store: store, bundle: c.bundle, source: c.source}
	c.sets = &changeSetWriter{plan: p, api: c.api, bundle: c.bundle, source: c.source, report: c.report, stacks: c.stacks, uploads: c.uploads}
	c.executor = &executor{plan: p, api: c.api, bundle: c.bundle, source: c.source, report: c.report, stacks: c.stacks}
	return c, err
}

// says reports whether the service answered with one of some codes or phrases.
func says(err error, phrases ...string) bool {
	answer, ok := errors.AsType[smithy.APIError](err)
	return ok && slices.ContainsFunc(phrases, func(s string) bool { return strings.Contains(answer.ErrorCode()+": "+answer.ErrorMessage(), s) })
}

// culprit finds the name or path that a message of the service is about.
var culprit = regexp.MustCompile(`(?:\[/?|'|export named |undefined resource )([\w:/-]+)`)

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

// stack is a stack as CloudFormation describes it. It is zero if there is no such stack.
type stack struct{ types.Stack }

func (s stack) deployed() bool {
	return s.StackId != nil && s.StackStatus != types.StackStatusReviewInProgress && s.StackStatus != types.StackStatusDeleteComplete
}

func (s stack) busy() bool {
	return s.deployed() && strings.HasSuffix(string(s.StackStatus), "_IN_PROGRESS")
}

// version returns a text that changes with every operation on the stack, or "" if the stack is not deployed.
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
