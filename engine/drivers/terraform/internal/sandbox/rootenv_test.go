package sandbox

import (
	"strings"
	"testing"
)

func profilesOf(pairs string) (string, error) {
	return awsConfig(func(name string) string {
		for pair := range strings.FieldsSeq(pairs) {
			if value, ok := strings.CutPrefix(pair, name+"="); ok {
				return value
			}
		}
		return ""
	})
}

func TestProfilesUseTheIdentityOfTheCredentials(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::111122223333:role/plan"
	for pairs, identity := range map[string]string{
		"AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=key AWS_SESSION_TOKEN=token": "aws_access_key_id = id\naws_secret_access_key = key\naws_session_token = token\n",
		"AWS_WEB_IDENTITY_TOKEN_FILE=/token AWS_ROLE_ARN=base":                   "role_arn = base\nweb_identity_token_file = /token\n",
	} {
		want := "[default]\n" + identity + "\n[profile own]\n" + identity + "\n[profile shop]\nrole_arn = " + role + "\nsource_profile = default\n"
		if got, err := profilesOf(pairs + " AWS_PROFILE_ROLES=own,shop=" + role); err != nil || got != want {
			t.Errorf("%s: %v\n%s", pairs, err, got)
		}
	}
	for pairs, want := range map[string]string{
		"AWS_PROFILE_ROLES=a":                          "no AWS identity",
		"AWS_PROFILE_ROLES=a AWS_CONFIG_FILE=/config":  "AWS_CONFIG_FILE is set too",
		"AWS_PROFILE_ROLES=a,b=c AWS_ACCESS_KEY_ID=id": "item 2 is not valid",
		"AWS_PROFILE_ROLES=a,a AWS_ACCESS_KEY_ID=id":   "repeats a profile",
	} {
		if _, err := profilesOf(pairs); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", pairs, err)
		}
	}
}
