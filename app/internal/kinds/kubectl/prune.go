package kubectl

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

// prunable returns deletes for the objects that the stack applied and no longer declares.
func (c *client) prunable(ctx context.Context, p *plan, declared map[string]bool) ([]change, error) {
	searched, namespaces := slices.Clone(commonTypes), map[string]bool{"": true}
	for _, o := range slices.Concat(p.Objects, p.Former) {
		searched, namespaces[o.meta("namespace")] = append(searched, o.typ()), true
		if o.typ() == "Namespace" {
			namespaces[o.meta("name")] = true
		}
	}
	var deletes []change
	for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
		var resources []string
		for _, typ := range searched {
			if r := c.types[typ]; r.name != "" && r.namespaced == (namespace != "") && !slices.Contains(resources, r.name) {
				resources = append(resources, r.name)
			}
		}
		found, err := c.listLabelled(ctx, p, namespace, resources)
		if err != nil {
			return nil, err
		}
		named, err := c.getUnlisted(ctx, p, namespace)
		if err != nil {
			return nil, err
		}
		maps.Copy(found, named)
		for _, address := range slices.Sorted(maps.Keys(found)) {
			switch o := found[address]; {
			case declared[address] || !p.owns(o) || o.terminating() || slices.Contains(p.Claimed, address):
			case o.typ() == "Namespace" || o.typ() == crdType:
				c.warn(address + " is not pruned, because that would delete objects that the plan does not list.")
			default:
				deletes = append(deletes, change{object: o, live: o, action: changeset.Delete})
			}
		}
	}
	return deletes, nil
}

var forbidden = regexp.MustCompile(`cannot list resource "([^"]+)" in API group "([^"]*)"`)

// listLabelled lists the stack's objects. It adds forbidden resources to p.Unlisted.
func (c *client) listLabelled(ctx context.Context, p *plan, namespace string, resources []string) (map[string]object, error) {
	for {
		resources = slices.DeleteFunc(resources, func(r string) bool { return slices.Contains(p.Unlisted, namespace+"/"+r) })
		if len(resources) == 0 {
			return map[string]object{}, nil
		}
		res, err := c.run(ctx, nil, "get", strings.Join(resources, ","), "--namespace="+namespace,
			"--selector="+stackLabel+"="+p.Stack, "--output=json", "--show-managed-fields")
		var denied []string
		for _, match := range forbidden.FindAllStringSubmatch(string(res.Stderr), -1) {
			if r := strings.TrimSuffix(match[1]+"."+match[2], "."); slices.Contains(resources, r) {
				denied = append(denied, namespace+"/"+r)
			}
		}
		if len(denied) == 0 {
			return c.decode(res, err)
		}
		p.Unlisted = append(p.Unlisted, denied...)
		c.warn("The credentials cannot list " + strings.Join(denied, ", ") + ", so of these only objects that have just left the manifest are pruned.")
	}
}

// getUnlisted reads the former objects whose resources cannot be listed. It adds forbidden ones to p.Unreadable.
func (c *client) getUnlisted(ctx context.Context, p *plan, namespace string) (map[string]object, error) {
	found := map[string]object{}
	for _, o := range p.Former {
		name := c.types[o.typ()].name // the object's API version may be gone
		scope := namespace + "/" + name
		if o.meta("namespace") != namespace || !slices.Contains(p.Unlisted, scope) || slices.Contains(p.Unreadable, o.address()) {
			continue
		}
		live, err := c.decode(c.run(ctx, nil, "get", name+"/"+o.meta("name"), "--namespace="+namespace, "--ignore-not-found", "--output=json", "--show-managed-fields"))
		if strings.Contains(stderrOf(err), "cannot get resource") {
			p.Unreadable = append(p.Unreadable, o.address())
			c.warn("The credentials cannot get " + o.address() + ", so it is not pruned.")
		} else if err != nil {
			return nil, err
		}
		maps.Copy(found, live)
	}
	return found, nil
}
