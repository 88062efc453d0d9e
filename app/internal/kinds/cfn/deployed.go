package cfn

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
)

// separator joins a nested stack's address and a name inside it.
const separator = "/"

// tree is a deployed stack with its nested stacks.
type tree struct {
	stack

	original, processed *template
	resources           map[string]types.StackResourceSummary // by logical ID; nil if they were not listed
	children            map[string]*tree
}

func emptyTree(s stack) *tree { return &tree{stack: s, original: &template{}, processed: &template{}} }

// readTemplates returns a tree without resources or children.
func (sr *stackReader) readTemplates(ctx context.Context, s stack) (*tree, error) {
	t := emptyTree(s)
	if !s.deployed() {
		return t, nil
	}
	original, err := sr.deployedTemplate(ctx, s, types.TemplateStageOriginal)
	if err != nil {
		return nil, err
	}
	t.original = original
	t.processed, err = sr.deployedTemplate(ctx, s, types.TemplateStageProcessed)
	return t, err
}

func (sr *stackReader) deployedTemplate(ctx context.Context, s stack, stage types.TemplateStage) (*template, error) {
	out, err := sr.api.GetTemplate(ctx, &cf.GetTemplateInput{StackName: s.StackId, TemplateStage: stage})
	if err != nil {
		return nil, err
	}
	t, err := parseTemplate("the deployed template of "+nameIn(*s.StackId), []byte(aws.ToString(out.TemplateBody)))
	if err == nil {
		t.restoreHandles(deployedHandle)
	}
	return t, err
}

func (sr *stackReader) readTree(ctx context.Context, s stack) (*tree, error) {
	t, err := sr.readTemplates(ctx, s)
	if err != nil || !s.deployed() {
		return t, err
	}
	return t, sr.readChildren(ctx, t)
}

// readChildren adds a stack's resources and nested stacks to t. It needs a permission that updating a stack without
// children does not.
func (sr *stackReader) readChildren(ctx context.Context, t *tree) (err error) {
	t.resources, err = sr.resources(ctx, t.stack)
	if err != nil {
		return err
	}
	t.children = map[string]*tree{}
	t.original.children = map[string]*template{}
	for id, r := range t.resources {
		if aws.ToString(r.ResourceType) != stackType || aws.ToString(r.PhysicalResourceId) == "" {
			continue
		}
		s, err := sr.describe(ctx, *r.PhysicalResourceId)
		if err != nil {
			return err
		}
		child, err := sr.readTree(ctx, s)
		if err != nil {
			return err
		}
		t.children[id] = child
		t.original.children[id] = child.original
	}
	return nil
}

func (sr *stackReader) resources(ctx context.Context, s stack) (map[string]types.StackResourceSummary, error) {
	all := map[string]types.StackResourceSummary{}
	for pages := cf.NewListStackResourcesPaginator(sr.api, &cf.ListStackResourcesInput{StackName: s.StackId}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, r := range page.StackResourceSummaries {
			if r.ResourceStatus != types.ResourceStatusDeleteComplete {
				all[aws.ToString(r.LogicalResourceId)] = r
			}
		}
	}
	return all, nil
}

// all lists the stack and its descendants.
func (t *tree) all() []*tree {
	all := []*tree{t}
	for _, id := range keysOf(t.children, nil) {
		all = append(all, t.children[id].all()...)
	}
	return all
}

// versions returns a text that changes with every operation on any stack of the tree.
func (t *tree) versions() string {
	var versions []string
	for _, s := range t.all() {
		versions = append(versions, s.version())
	}
	return strings.Join(versions, " ")
}

// nameIn returns the name in a stack's ID.
func nameIn(id string) string {
	_, rest, _ := strings.Cut(id, "/")
	name, _, _ := strings.Cut(rest, "/")
	return name
}

func (s stack) name() string { return nameIn(aws.ToString(s.StackId)) }

// where returns the stack's ARN, which has its account and region. It is zero if there is no such stack.
func (s stack) where() arn.ARN {
	where, _ := arn.Parse(aws.ToString(s.StackId))
	return where
}
