package secrets

import (
	"regexp"

	"github.com/chant-bot/chant/engine/digest"
)

// locating matches the backend settings that say where a state is, or who reads it. Any other text may be a credential.
var locating = regexp.MustCompile(`^(bucket|key|path|prefix|region|profile|hostname|organization|workspaces|name|namespace|secret_suffix|` +
	`endpoints?|s3|sts|iam|sso|dynamodb|dynamodb_table|assume_role|role_arn|session_name|kms_key_id|acl|workspace_(dir|key_prefix)|` +
	`(resource_group|storage_account|container|schema)_name|(subscription|tenant|client)_id|impersonate_service_account)$`)

var urlWithUser = regexp.MustCompile(`://[^/]*@|\?`)

// OnlyLocates reports whether the settings of a backend certainly hold no credential.
func OnlyLocates(config digest.Value) bool {
	for i, key := range config.Keys() {
		v := config.At(i)
		if v.IsNull() || v.Kind() == digest.Bool || v.Kind() == digest.Number {
			continue
		}
		if !locating.MatchString(key) || urlWithUser.MatchString(v.String()) || v.Kind() == digest.Array || !OnlyLocates(v) {
			return false
		}
	}
	return true
}
