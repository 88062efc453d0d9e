package kubectl

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// change is what happens to one object. Its attributes still hold secrets.
type change struct {
	object     object
	written    object // as in the manifest, without the managed-by label
	live       object
	action     changeset.Action
	attributes []changeset.Attribute
	identity   []changeset.Attribute
	secrets    []string // values to hide although their paths do not look secret
	rewrite    object   // absent if server-side apply makes the change
	warnings   []string
	// redundant are the field managers of other stacks whose fields this step owns too. inheritable is set if the
	// object comes from another stack, which still owns fields that the manifest lacks.
	redundant   []string
	inheritable bool
}

func unchanged(all []change) bool {
	return !slices.ContainsFunc(all, func(ch change) bool { return ch.action != changeset.NoOp })
}

// allocated matches the fields of a Service for which a dry run returns placeholders.
var allocated = regexp.MustCompile(`^spec\.(clusterIPs?|healthCheckNodePort|ports\[.*\]\.nodePort)$`)

// newChange compares the live object with its dry run. A create shows the manifest instead,
// because its dry run has generated values that differ each time.
func newChange(desired, live, dryRun object) change {
	ch := change{object: desired, action: changeset.Create, secrets: redact.Secrets(desired.Value, live.Value, dryRun.Value)}
	written := leaves(desired)
	before, after := fields{}, written
	if !live.IsAbsent() {
		ch.action, before, after = changeset.Update, leaves(live), leaves(dryRun)
	}
	paths := maps.Clone(before)
	maps.Copy(paths, after)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		a := changeset.Attribute{Path: path, Before: before[path], After: after[path]}
		if a.Before.Equal(a.After) {
			continue
		}
		if desired.typ() == "Service" && allocated.MatchString(path) && !a.After.IsAbsent() && !a.After.Equal(written[path]) {
			a.After, a.Unknown = digest.Value{}, true
		}
		ch.attributes = append(ch.attributes, a)
	}
	if ch.action == changeset.Update && len(ch.attributes) == 0 {
		ch.action = changeset.NoOp
	}
	ch.identity = kinds.IdentityBeside(ch.attributes, kinds.Leaves(after))
	return ch
}

// leaves returns an object's values by path, without those that its address shows.
func leaves(o object) fields {
	found := fields{}
	flatten(found, "", with(o.normalized().withMeta(fields{"name": {}, "namespace": {}}).Value, fields{"kind": {}}))
	delete(found, "metadata") // left only if it is empty
	return found
}

var plainKey = regexp.MustCompile(`^[A-Za-z_][\w-]*$`)

func flatten(found fields, path string, v digest.Value) {
	switch {
	case v.IsNull():
	case v.Kind() == digest.Object && v.Len() > 0:
		for i, key := range v.Keys() {
			if plainKey.MatchString(key) {
				flatten(found, strings.TrimPrefix(path+"."+key, "."), v.At(i))
			} else {
				flatten(found, path+"["+strconv.Quote(key)+"]", v.At(i))
			}
		}
	case v.At(0).Kind() == digest.Object:
		flattenList(found, path, items(v))
	default:
		found[path] = v
	}
}

// flattenList addresses items by name where they have one, so that inserting an item does not
// change the rest. The list of names records their order.
func flattenList(found fields, path string, list []digest.Value) {
	names, seen := make([]digest.Value, len(list)), map[string]int{}
	for i, item := range list {
		key := text(item, "name")
		if key == "" {
			flatten(found, path+"["+strconv.Itoa(i)+"]", item)
			continue
		}
		names[i] = item.Get("name")
		if !plainKey.MatchString(key) {
			key = "name=" + strconv.Quote(key)
		}
		if seen[key]++; seen[key] > 1 {
			key += "#" + strconv.Itoa(seen[key])
		}
		if item.Len() > 1 {
			flatten(found, path+"["+key+"]", with(item, fields{"name": {}}))
		}
	}
	if len(seen) > 0 {
		found[path+"[*].name"] = digest.ArrayOf(names...)
	}
}

// digestOf binds the cluster, the manifest and the changes, secrets included. It hashes JSON
// as strings, because canonical JSON rounds large numbers.
func digestOf(p *plan, all []change) (digest.Digest, error) {
	objects := fields{}
	for _, ch := range all {
		attributes, err := json.Marshal(ch.attributes)
		if err != nil {
			return digest.Digest{}, err
		}
		subject := fields{"action": digest.StringOf(string(ch.action)), "attributes": digest.StringOf(string(attributes))}
		if ch.action != changeset.Delete {
			subject["manifest"] = digest.StringOf(ch.object.String())
		}
		objects[ch.object.address()] = digest.ObjectOf(subject)
	}
	return digest.Of(kindName, digest.ObjectOf(fields{"server": digest.StringOf(p.Server), "objects": digest.ObjectOf(objects)}))
}

// entry returns the change without its secrets, or with hideAll without any value.
func (ch change) entry(member string, hideAll bool) changeset.Entry {
	o := ch.object
	e := changeset.Entry{
		Member: member, Planner: planner, Lexicon: lexicon,
		Address: o.address(), Type: o.typ(), Name: o.meta("name"), Action: ch.action,
	}
	if ch.action == changeset.Delete || ch.action == changeset.Replace {
		e.Disruption = "destroy"
	}
	e.Attributes = ch.redacted(ch.attributes, hideAll)
	return e
}

func (ch change) redacted(attributes []changeset.Attribute, hideAll bool) (shown []changeset.Attribute) {
	for _, a := range attributes {
		if hideAll || ch.object.typ() == "Secret" && secretField.MatchString(a.Path) || ch.looksSecret(a.Path, a.Before) || ch.looksSecret(a.Path, a.After) {
			a = changeset.Attribute{Path: a.Path, Sensitive: true, ForcesReplacement: a.ForcesReplacement}
		}
		shown = append(shown, a)
	}
	return shown
}

// secretField matches the paths to hide in a Secret. It includes annotations, because some tools copy the data there.
var secretField = regexp.MustCompile(`^(data|metadata\.annotations)\b`)

// looksSecret finds credentials outside Secrets. A change set that showed one could not be
// stored with its approval.
func (ch change) looksSecret(path string, v digest.Value) bool {
	if v.Kind() == digest.String && redact.SecretName(path) || redact.Leaf(path, v, ch.secrets) {
		return true
	}
	return slices.ContainsFunc(append(scalars(v), v.String()), func(s string) bool { return redact.Text(s) != s })
}
