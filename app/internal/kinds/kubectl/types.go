package kubectl

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/digest"
)

// resource describes a type of object.
type resource struct {
	name       string // "plural.group"; empty if the cluster does not serve it yet
	namespaced bool
	crd        string // address of its definition, if the manifest has it
}

// discover reads the types that the cluster serves or the manifest defines.
func (c *client) discover(ctx context.Context, objects []object) error {
	// One unavailable API service fails the command, but the other groups are still listed.
	res, err := c.run(ctx, nil, "api-resources", "--no-headers")
	if err != nil && (len(res.Stdout) == 0 || ctx.Err() != nil) {
		return err
	}
	types := map[string]resource{}
	maps.Copy(types, c.types) // keep known types: a planned delete needs one even if it is unavailable
	for line := range strings.Lines(string(res.Stdout)) {
		if columns := strings.Fields(line); len(columns) >= 4 {
			last := columns[len(columns)-3:] // API version, namespaced, kind
			types[qualify(last[2], last[0])] = resource{name: qualify(columns[0], last[0]), namespaced: last[1] == "true"}
		}
	}
	for _, o := range objects {
		if spec := o.Get("spec"); o.typ() == crdType {
			typ := text(spec, "names", "kind") + "." + text(spec, "group")
			types[typ] = resource{name: types[typ].name, namespaced: text(spec, "scope") == "Namespaced", crd: o.address()}
		}
	}
	c.types = types
	return nil
}

func checkServed(o object, types map[string]resource) error {
	switch _, known := types[o.typ()]; {
	case known:
		return nil
	case builtInType.MatchString(o.typ()):
		return userError("%s: the cluster does not serve %s; correct apiVersion and kind", o.address(), o.typ())
	}
	return userError("%s: the cluster does not serve %s; correct apiVersion and kind, or if its CRD is missing, %w", o.address(), o.typ(), kinds.ErrNeedsUpstream)
}

// commonTypes are searched for objects to prune, even if no known version of the manifest has them.
var commonTypes = []string{
	"ConfigMap", "Secret", "Service", "ServiceAccount", "PersistentVolumeClaim", "Pod",
	"Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", jobType, "CronJob.batch",
	"Ingress.networking.k8s.io", "NetworkPolicy.networking.k8s.io", "HorizontalPodAutoscaler.autoscaling",
	"PodDisruptionBudget.policy", "Role" + rbacGroup, "RoleBinding" + rbacGroup, "ClusterRole" + rbacGroup, "ClusterRoleBinding" + rbacGroup,
}

var clusterTypes = []string{"Namespace", crdType, "ClusterRole" + rbacGroup, "ClusterRoleBinding" + rbacGroup}

// needsDiscovery reports whether only the cluster can tell if an object has a namespace.
func needsDiscovery(o object) bool {
	return !slices.Contains(commonTypes, o.typ()) && !slices.Contains(clusterTypes, o.typ())
}

// placed gives an object the namespace that it has in the cluster. A type that is not served yet has
// no objects, so it is safe to guess its scope.
func (c *client) placed(o object) object {
	if r, known := c.types[o.typ()]; known && !r.namespaced || slices.Contains(clusterTypes, o.typ()) {
		return o.withMeta(fields{"namespace": {}})
	}
	return o.withMeta(fields{"namespace": digest.StringOf(cmp.Or(o.meta("namespace"), c.namespace))})
}
