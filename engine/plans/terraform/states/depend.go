package states

import (
	"regexp"

	"github.com/chant-bot/chant/engine/digest"
)

var instanceKey = regexp.MustCompile(`\[(\d+|"([^"\\]|\\.)*")\]`)

// WithoutKeys returns an address without its instance keys, as a state names a dependency.
func WithoutKeys(address string) string { return instanceKey.ReplaceAllString(address, "") }

// Depend adds dependencies to the managed resources of a joined state, by address without keys. The lineage
// stays, so a plan of the result also fits the state without them. Split drops those between members.
func Depend(joined digest.Value, dependencies map[string][]string) digest.Value {
	resources := itemsOf(joined.Get("resources"))
	for i, resource := range resources {
		text := func(key string) string {
			s, _ := resource.Get(key).Text()
			return s
		}
		added := dependencies[WithoutKeys(text("module"))+"."+text("type")+"."+text("name")]
		if len(added) == 0 || text("mode") == "data" {
			continue
		}
		instances := itemsOf(resource.Get("instances"))
		for j, instance := range instances {
			all := itemsOf(instance.Get("dependencies"))
			for _, address := range added {
				all = append(all, digest.StringOf(address))
			}
			instances[j] = with(instance, map[string]digest.Value{"dependencies": digest.ArrayOf(all...)})
		}
		resources[i] = with(resource, map[string]digest.Value{"instances": digest.ArrayOf(instances...)})
	}
	return with(joined, map[string]digest.Value{"resources": digest.ArrayOf(resources...)})
}

func itemsOf(array digest.Value) []digest.Value {
	items := make([]digest.Value, array.Len())
	for i := range items {
		items[i] = array.At(i)
	}
	return items
}
