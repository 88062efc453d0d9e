package cfn

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

const (
	stackType  = "AWS::CloudFormation::Stack"
	destroys   = "destroy"
	inPlace    = "in-place"
	mayReplace = "unknown"
)

// diff combines a change set's actions with values from the two templates. The change set alone
// truncates values, omits outputs, and cannot say where a stand-in or a secret went.
type diff struct {
	set            *changeSet
	live           *tree
	secrecy        *secrecy  // the secrets of the deployed templates
	source         *template // the new template, before transforms and stand-in values
	where          arn.ARN
	previous, next *template
	unknown        []string // the parameters that have stand-in values
	before, after  *evaluator
	exact          *evaluator // like after, but with the real values of NoEcho parameters
	inlinedSecrets bool
	readsSecrets   bool     // it reads a secret from another stack's outputs
	secrets        []string // values to hide although their paths do not look secret

	entries    []changeset.Entry                // not redacted
	identities map[string][]changeset.Attribute // by address, and not redacted
	// replaced resources get a new identity, and uncertain ones may.
	replaced, uncertain []string
	moves, certainMoves []string
	exports             []exportChange

	parent   *diff
	children []*diff
	prefix   string // of its addresses in the whole plan
	// deferred are the parameters and resources that depend on another stack of the tree. CloudFormation evaluates them
	// only during the apply.
	deferred       []string
	changedOutputs []reference // the children's outputs that change
	deletedStacks  []string
}

func newDiff(set *changeSet, live *tree, source *template) *diff {
	return &diff{
		set: set, live: live, secrecy: secrecyOf(live.original), source: source, previous: live.processed, next: source,
		identities: map[string][]changeset.Attribute{},
	}
}

// compareResources is for a stack with no parent and no children.
func (d *diff) compareResources() {
	before, after := d.before.section(resourcesKey), d.after.section(resourcesKey)
	ids := append(keysOf(d.set.changes, nil), keysOf(after, nil)...)
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		d.compareResource(id, d.set.changes[id], before[id], after[id])
	}
	// Give the old template the current outputs of other stacks only now. A deployed resource may hold an older value,
	// whereas this stack's outputs are compared with their deployed values.
	d.before.stackOutputs = d.after.stackOutputs
}

func (d *diff) compareResource(id string, change types.ResourceChange, old, next value) {
	listed := change.Action != ""
	d.secrets = append(d.secrets, redact.Secrets(old, next)...)
	e := changeset.Entry{Address: id, Name: id, Type: cmp.Or(aws.ToString(change.ResourceType), typeOf(next), typeOf(old))}
	e.Action, e.Disruption = actionOf(change)
	if e.Action == changeset.Create {
		old = value{}
		change = types.ResourceChange{}
	}
	if len(d.previous.noEcho())+len(d.secrecy.secret) == 0 && (!d.inTree() || !calls(old, fnSecret)) { // the ID may contain a secret
		e.ID = aws.ToString(change.PhysicalResourceId)
	}
	if change.Action != types.ChangeActionRemove {
		e.Attributes = attributes(old, next, change)
	}
	switch {
	case !listed && (old.IsAbsent() || next.IsAbsent() || len(e.Attributes) == 0):
		return
	case e.Action == changeset.Replace && len(d.unknown) == 0:
		d.replaced = append(d.replaced, id)
	case e.Disruption != inPlace:
		d.uncertain = append(d.uncertain, id)
	}
	d.entries = append(d.entries, e)
	d.identities[id] = kinds.IdentityBeside(e.Attributes, leavesOf(next))
}

func leavesOf(resource value) []changeset.Attribute {
	leaves := fields{}
	for name, v := range settings(resource) {
		flatten(leaves, name, v)
	}
	return kinds.Leaves(leaves)
}

func actionOf(c types.ResourceChange) (action changeset.Action, disruption string) {
	switch {
	case c.Action == types.ChangeActionAdd:
		return changeset.Create, ""
	case c.Action == types.ChangeActionRemove && c.PolicyAction == types.PolicyActionRetain:
		return changeset.Forget, ""
	case c.Action == types.ChangeActionRemove:
		return changeset.Delete, destroys
	case c.Replacement == types.ReplacementTrue:
		return changeset.Replace, "replace"
	case c.Replacement == types.ReplacementFalse || c.Action == "":
		return changeset.Update, inPlace
	}
	return changeset.Update, mayReplace
}

// settings returns a resource's properties, and its attributes such as @DeletionPolicy.
func settings(resource value) fields {
	all := fields{}
	for key, v := range fieldsOf(resource) {
		if name, _ := function(v); key == propertiesKey && name == "" {
			for i, property := range v.Keys() {
				all[property] = v.At(i)
			}
		} else if key != "Type" {
			all["@"+key] = v
		}
	}
	return all
}

// reason is what a change set says about one setting.
type reason struct {
	listed, replaces bool
	causes           []string
}

func reasons(change types.ResourceChange) map[string]reason {
	all := map[string]reason{}
	for _, detail := range change.Details {
		if detail.Target == nil {
			continue
		}
		name := settingOf(detail)
		all[name] = reason{true, all[name].replaces || detail.Target.RequiresRecreation == types.RequiresRecreationAlways, append(all[name].causes, causeOf(detail))}
	}
	return all
}

func settingOf(detail types.ResourceChangeDetail) string {
	switch {
	case detail.Target == nil:
		return ""
	case detail.Target.Attribute == types.ResourceAttributeTags:
		return "Tags"
	}
	return cmp.Or(aws.ToString(detail.Target.Name), "@"+string(detail.Target.Attribute))
}

// causeOf returns the parameter or resource that changes a setting, or "".
func causeOf(detail types.ResourceChangeDetail) string {
	cause, _, _ := strings.Cut(aws.ToString(detail.CausingEntity), ".")
	return cause
}

func attributes(old, next value, change types.ResourceChange) (all []changeset.Attribute) {
	before, after, why := settings(old), settings(next), reasons(change)
	for _, name := range keysOf(before, after) {
		found := changedLeaves(name, before[name], after[name], why[name])
		if len(found) == 0 && why[name].listed { // only the service knows why, such as for a dynamic reference
			a := changeset.Attribute{Path: name, Before: reported(change.BeforeContext, name), After: reported(change.AfterContext, name), ForcesReplacement: why[name].replaces}
			a.Unknown = a.After.IsAbsent() || strings.Contains(a.After.String(), "{{changeSet:")
			a.Sensitive = secureReference.MatchString(after[name].String())
			found = append(found, a)
		}
		all = append(all, found...)
	}
	return all
}

var secureReference = regexp.MustCompile(`\{\{resolve:(ssm-secure|secretsmanager):`)

func reported(context *string, setting string) value {
	resource, _ := digest.Decode([]byte(aws.ToString(context))) // absent if missing or truncated
	return settings(resource)[setting]
}

func changedLeaves(name string, old, next value, why reason) (all []changeset.Attribute) {
	before, after := fields{}, fields{}
	flatten(before, name, old)
	flatten(after, name, next)
	for _, path := range keysOf(before, after) {
		a := changeset.Attribute{Path: path, Before: before[path], After: after[path], ForcesReplacement: why.replaces}
		unchanged := a.Before.Equal(a.After) || !why.listed && same(a.Before, a.After)
		a.Unknown = unchanged && refersTo(a.After, why.causes...)
		// The old value of a NoEcho parameter cannot be read, so it may have changed.
		if !unchanged || a.Unknown || why.listed && calls(a.After, fnSecret) {
			all = append(all, a)
		}
	}
	return all
}

// same reports whether a deployed value equals v, allowing for GetTemplate, which returns "?" for characters outside
// ASCII.
func same(deployed, v value) bool {
	return deployed.Equal(v) || deployed.String() == strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return '?'
		}
		return r
	}, v.String())
}

var plainKey = regexp.MustCompile(`^[\w-]+$`)

func isBlock(v value) bool {
	name, _ := function(v)
	return name == "" && len(v.Keys()) > 0
}

// flatten adds the leaves of v to leaves, by path. An intrinsic function or a list of strings is one leaf, so that no
// path depends on a parameter's value.
func flatten(leaves fields, path string, v value) {
	switch {
	case v.IsNull():
	case isBlock(v):
		for key, child := range fieldsOf(v) {
			if key == "Value" && redact.SecretName(cmp.Or(text(v.Get("Name")), text(v.Get("Key")), text(v.Get("OptionName")))) {
				child = call(fnSecret, child) // hide it: its Name or Key looks secret, but its path does not
			}
			if plainKey.MatchString(key) {
				flatten(leaves, path+"."+key, child)
			} else {
				flatten(leaves, path+"["+strconv.Quote(key)+"]", child)
			}
		}
	case v.Kind() == digest.Array && slices.ContainsFunc(items(v), isBlock):
		for i, child := range items(v) {
			flatten(leaves, path+"["+strconv.Itoa(i)+"]", child)
		}
	default:
		leaves[path] = v
	}
}

// redacted returns an entry without markers and secrets, or with hideAll without any value.
func redacted(e changeset.Entry, hideAll bool, secrets []string) changeset.Entry {
	e.Attributes = slices.Clone(e.Attributes)
	if hideAll {
		e.ID = ""
	}
	for i, a := range e.Attributes {
		switch {
		case hideAll || a.Sensitive || redact.SecretName(a.Path) || isSecret(a.Before) || isSecret(a.After),
			redact.Leaf(a.Path, a.Before, secrets), redact.Leaf(a.Path, a.After, secrets):
			a = changeset.Attribute{Path: a.Path, Sensitive: true, ForcesReplacement: a.ForcesReplacement}
		case a.Unknown || calls(a.After, fnUnknown):
			a.After, a.Unknown = value{}, true
		}
		e.Attributes[i] = a
	}
	return e
}

func isSecret(v value) bool {
	secret := calls(v, fnSecret) || redact.Text(v.String()) != v.String()
	// ActionsClaim is not a secret, but must stay hidden. The public digest depends on what is hidden, and must not
	// change.
	secret = secret || strings.Contains(v.String(), redact.ActionsClaim)
	walk(v, func(v value) { secret = secret || redact.Text(text(v)) != text(v) })
	return secret
}
