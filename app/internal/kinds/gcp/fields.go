package gcp

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// defaults has the JSON of the value that Google gives an unset field, by kind and the API's path.
var defaults = map[string]map[string]string{
	"StorageBucket": {
		"storageClass": `"STANDARD"`, "versioning.enabled": "false", "defaultEventBasedHold": "false", "autoclass.enabled": "false",
		"billing.requesterPays": "false", "iamConfiguration.publicAccessPrevention": `"inherited"`, "softDeletePolicy.retentionDurationSeconds": `"604800"`,
	},
	"PubSubSubscription": {
		"ackDeadlineSeconds": "10", "messageRetentionDuration": `"604800s"`, "expirationPolicy": `{"ttl":"2678400s"}`, "pushConfig": "{}",
		"retryPolicy.minimumBackoff": `"10s"`, "retryPolicy.maximumBackoff": `"600s"`, "deadLetterPolicy.maxDeliveryAttempts": "5",
	},
	"RunService": {
		"ingress": `"INGRESS_TRAFFIC_ALL"`, "launchStage": `"GA"`, "template.timeout": `"300s"`,
		"traffic": `[{"percent":100,"type":"TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST"}]`,
	},
}

var (
	// groups are the objects whose fields are independent of each other.
	groups = regexp.MustCompile(`^((template\.)?(labels|annotations)|versionAliases|template|iamConfiguration|versioning|billing|autoclass|softDeletePolicy|website)$`)
	// assigned are the fields that Google or an organization policy fills with no fixed value.
	assigned = regexp.MustCompile(`^(messageStoragePolicy|iamConfiguration\.uniform|template\.(containers|revision|scaling|serviceAccount|maxInstanceRequestConcurrency))`)
)

func topField(path string) string { return path[:strings.IndexAny(path+".", ".[")] }

func isZero(v digest.Value) bool {
	return v.IsNull() || slices.Contains([]string{"false", "0", `""`, "[]"}, v.String())
}

// fate says what happens to a field that the manifest no longer sets: it is removed, is reset or stays.
func (o *object) fate(f rest.Dropped) rest.Fate {
	locked, _ := f.Live.Get("isLocked").Bool()
	switch {
	case groups.MatchString(f.Path):
		return rest.Fate{ByField: true}
	case locked, slices.Contains(o.immutable, topField(f.Path)), f.Path == "template.containers":
		return rest.Fate{Stays: !isZero(f.Live), Reset: f.Live}
	case f.Path == "iamConfiguration.uniformBucketLevelAccess": // it cannot be turned off after 90 days
		return rest.Fate{Stays: !isZero(f.Live.Get("enabled")), Reset: f.Live}
	}
	standard, _ := digest.Decode([]byte(defaults[o.kind][f.Path])) // absent if there is none
	return rest.Fate{Reset: standard}
}

// omitted lists the supported fields that someone has set on the live resource and the manifest leaves out.
func (o *object) omitted() (names []string) {
	for entry := range strings.FieldsSeq(o.fields) {
		from, _, _ := strings.Cut(entry, "=")
		to, _ := o.lookup(from)
		name, _, _ := strings.Cut(from, "[]")
		at, _, _ := strings.Cut(to, "[]")
		keys := strings.Split(at, ".")
		live := rest.Field(o.live, keys...)
		standard := isZero(live) || live.String() == defaults[o.kind][at] || assigned.MatchString(at) || at == "location"
		if !standard && rest.Field(o.body, keys...).IsNull() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// withNulls spells out the fields of live that v lacks, because Cloud Storage merges a patch.
func withNulls(v, live digest.Value) digest.Value {
	if v.IsAbsent() {
		return digest.NullValue()
	}
	if v.Kind() != digest.Object {
		return v
	}
	object := rest.Fields(v)
	for key, old := range rest.Fields(live) {
		object[key] = withNulls(object[key], old)
	}
	return digest.ObjectOf(object)
}
