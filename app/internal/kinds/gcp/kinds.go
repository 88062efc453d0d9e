package gcp

import (
	"cmp"
	"regexp"
	"strings"
)

// api maps one Config Connector kind to its REST API. In a path, {project}, {location} and {name} are the object's.
type api struct {
	host, path string
	// create is the path to POST to, or "" to PUT to path.
	create string
	// wrapper names the field that holds the resource in a PATCH, beside its updateMask.
	wrapper string
	// fields lists each supported field of spec as FROM, or FROM=TO where the API's path differs. A
	// TO that starts with a dot replaces only the last name. [] stands for any index.
	fields    string
	immutable []string
}

// each repeats a pattern with every name in place of *.
func each(pattern, names string) string {
	return " " + regexp.MustCompile(`\S+`).ReplaceAllString(names, strings.ReplaceAll(pattern, "*", "${0}"))
}

var apis = map[string]api{
	"StorageBucket": {
		host: "storage", path: "storage/v1/b/{name}", create: "storage/v1/b?project={project}", immutable: []string{"location"},
		fields: `location storageClass versioning.enabled defaultEventBasedHold autoclass.enabled requesterPays=billing.requesterPays
			uniformBucketLevelAccess=iamConfiguration.uniformBucketLevelAccess.enabled bucketPolicyOnly=iamConfiguration.uniformBucketLevelAccess.enabled
			publicAccessPrevention=iamConfiguration.publicAccessPrevention encryption.kmsKeyRef=.defaultKmsKeyName
			cors[].origin cors[].method cors[].responseHeader cors[].maxAgeSeconds website.mainPageSuffix website.notFoundPage
			logging.logBucket logging.logObjectPrefix retentionPolicy.retentionPeriod softDeletePolicy.retentionDurationSeconds
			lifecycleRule[].condition.withState=lifecycle.rule[].condition.isLive` +
			each("lifecycleRule[].action.*=lifecycle.rule[].action.*", "type storageClass") +
			each("lifecycleRule[].condition.*=lifecycle.rule[].condition.*", `age createdBefore customTimeBefore daysSinceCustomTime
				daysSinceNoncurrentTime matchesPrefix matchesSuffix matchesStorageClass noncurrentTimeBefore numNewerVersions`),
	},
	"PubSubTopic": {
		host: "pubsub", path: "v1/projects/{project}/topics/{name}", wrapper: "topic",
		fields: `messageRetentionDuration messageStoragePolicy.allowedPersistenceRegions kmsKeyRef=kmsKeyName schemaSettings.encoding schemaSettings.schemaRef=.schema`,
	},
	"PubSubSubscription": {
		host: "pubsub", path: "v1/projects/{project}/subscriptions/{name}", wrapper: "subscription",
		immutable: []string{"topic", "filter", "enableMessageOrdering"},
		fields: `topicRef=topic ackDeadlineSeconds messageRetentionDuration retainAckedMessages filter enableMessageOrdering enableExactlyOnceDelivery
			expirationPolicy retryPolicy.minimumBackoff retryPolicy.maximumBackoff pushConfig
			bigqueryConfig.tableRef=.table bigqueryConfig.useTopicSchema bigqueryConfig.writeMetadata bigqueryConfig.dropUnknownFields
			deadLetterPolicy.deadLetterTopicRef=.deadLetterTopic deadLetterPolicy.maxDeliveryAttempts`,
	},
	"SecretManagerSecret": {
		host: "secretmanager", path: "v1/projects/{project}/secrets/{name}", create: "v1/projects/{project}/secrets?secretId={name}",
		immutable: []string{"replication"},
		fields: `replication.automatic replication.auto=.automatic replication.userManaged.replicas[].location annotations expireTime versionAliases
			replication.userManaged.replicas[].customerManagedEncryption.kmsKeyRef=.kmsKeyName topics[].topicRef=.name`,
	},
	"IAMServiceAccount": {
		host: "iam", path: "v1/projects/{project}/serviceAccounts/{name}@{project}.iam.gserviceaccount.com",
		create: "v1/projects/{project}/serviceAccounts", wrapper: "serviceAccount", fields: `displayName description`,
	},
	"RunService": {
		host: "run", path: "v2/projects/{project}/locations/{location}/services/{name}",
		create: "v2/projects/{project}/locations/{location}/services?serviceId={name}",
		fields: `description ingress launchStage annotations customAudiences binaryAuthorization traffic` +
			each("template.*", `annotations labels revision scaling timeout executionEnvironment maxInstanceRequestConcurrency sessionAffinity
				serviceAccountRef=.serviceAccount encryptionKeyRef=.encryptionKey vpcAccess.egress vpcAccess.connectorRef=.connector`) +
			each("template.volumes[].*", `name emptyDir cloudSqlInstance.instances[] secret.secretRef=.secret secret.defaultMode
				secret.items[].path secret.items[].mode secret.items[].versionRef=.version`) +
			each("template.containers[].*", `name image command args workingDir ports resources dependsOn livenessProbe startupProbe volumeMounts env[].name env[].value
				env[].valueSource.secretKeyRef.secretRef=.secret env[].valueSource.secretKeyRef.versionRef=.version`),
	},
}

// referenced are the kinds that a reference can name without "external".
var referenced = map[string]string{
	"topicRef": "PubSubTopic", "deadLetterTopicRef": "PubSubTopic", "serviceAccountRef": "IAMServiceAccount", "secretRef": "SecretManagerSecret",
}

// lookup returns the API's path for a field of spec. If it has none, inner reports that fields below it do.
func (a api) lookup(field string) (to string, inner bool) {
	for entry := range strings.FieldsSeq(a.fields) {
		from, to, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(to, ".") {
			to = from[:strings.LastIndex(from, ".")] + to
		}
		if from == field {
			return cmp.Or(to, from), false
		}
		inner = inner || strings.HasPrefix(from, field+".") || strings.HasPrefix(from, field+"[]")
	}
	return "", inner
}
