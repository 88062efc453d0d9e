package kubectl

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

// commonTypes are searched even when the manifest no longer has an object of the type.
var commonTypes = []string{
	"ConfigMap", "Secret", "Service", "ServiceAccount", "PersistentVolumeClaim", "Pod",
	"Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", "Job.batch", "CronJob.batch",
	"Ingress.networking.k8s.io", "NetworkPolicy.networking.k8s.io", "HorizontalPodAutoscaler.autoscaling",
	"PodDisruptionBudget.policy", "Role" + rbacGroup, "RoleBinding" + rbacGroup, "ClusterRole" + rbacGroup, "ClusterRoleBinding" + rbacGroup,
}

// prunable returns deletes for the objects that the stack applied and no longer declares.
func (c *client) prunable(ctx context.Context, p *plan, types map[string]resource, declared map[string]bool) ([]change, error) {
	searched, namespaces := slices.Clone(commonTypes), map[string]bool{"": true}
	for _, o := range p.Objects {
		searched, namespaces[o.meta("namespace")] = append(searched, o.typ()), true
		if o.typ() == "Namespace" {
			namespaces[o.meta("name")] = true
		}
	}
	var deletes []change
	for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
		var resources []string
		for _, typ := range searched {
			if r := types[typ]; r.name != "" && r.namespaced == (namespace != "") && !slices.Contains(resources, r.name) {
				resources = append(resources, r.name)
			}
		}
		found, err := c.listLabelled(ctx, p, namespace, resources)
		if err != nil {
			return nil, err
		}
		for _, address := range slices.Sorted(maps.Keys(found)) {
			switch o := found[address]; {
			case declared[address] || !o.appliedBy(p.manager()) || o.meta("deletionTimestamp") != "":
			case o.typ() == "Namespace" || o.typ() == crdType:
				c.warn(address + " is not pruned, because that would delete objects that the plan does not list.")
			default:
				deletes = append(deletes, change{object: o, action: changeset.Delete})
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
			return nil, nil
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
		c.warn("The credentials cannot list " + strings.Join(denied, ", ") + ", so these are not pruned.")
	}
}
