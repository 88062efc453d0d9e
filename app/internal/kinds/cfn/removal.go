package cfn

import (
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine/changeset"
)

// removal is what deleting a stack does.
type removal struct {
	entries []changeset.Entry
	exports []exportChange
	stacks  []string // the names of those that are deleted
}

// removalOf returns what deleting a stack does, by its deployed templates, which CloudFormation follows. A retained stack
// keeps everything.
func removalOf(t *tree, s *secrecy, prefix string, retained bool) (r removal) {
	where := t.where()
	e := newEvaluator(t.processed, resolved(t.Parameters), pseudoParameters(where.Partition, where.Region, where.AccountID, t.name())).mark(nil, t.processed.noEcho())
	if !retained {
		r.stacks = []string{t.name()}
	}
	for _, o := range t.Outputs {
		if o.ExportName != nil && !retained {
			r.exports = append(r.exports, exportChange{*o.ExportName, prefix + aws.ToString(o.OutputKey), certainly})
		}
	}
	for _, id := range keysOf(t.resources, nil) {
		resource := t.resources[id]
		entry := changeset.Entry{Address: prefix + id, Name: id, Type: aws.ToString(resource.ResourceType), Action: changeset.Forget}
		stays := retained || resource.ResourceStatus == types.ResourceStatusDeleteSkipped || isRetained(e.member(resourcesKey, id))
		if !stays {
			entry.Action = changeset.Delete
			entry.Disruption = destroys
		}
		if len(s.secret) == 0 && !s.reaches(s.Get(resourcesKey).Get(id)) { // the ID may contain a secret
			entry.ID = aws.ToString(resource.PhysicalResourceId)
		}
		r.entries = append(r.entries, entry)
		if child := t.children[id]; child != nil {
			inner := removalOf(child, s.child(id), prefix+id+separator, stays)
			r.entries = append(r.entries, inner.entries...)
			r.exports = append(r.exports, inner.exports...)
			r.stacks = append(r.stacks, inner.stacks...)
		}
	}
	return r
}

// isRetained reports whether a resource's DeletionPolicy is Retain or RetainExceptOnCreate.
func isRetained(resource value) bool {
	return strings.HasPrefix(text(resource.Get("DeletionPolicy")), "Retain")
}
