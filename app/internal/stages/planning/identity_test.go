package planning

import (
	"strings"
	"testing"
)

func TestSameIdentityIn(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ plan, apply, want string }{
		{"AWS_ROLE_ARN=a AWS_ROLE_SESSION_NAME=p AWS_WEB_IDENTITY_TOKEN_FILE=/p", "AWS_ROLE_ARN=a AWS_ROLE_SESSION_NAME=a AWS_WEB_IDENTITY_TOKEN_FILE=/a", "aws azure google"},
		{"AWS_ROLE_ARN=a ARM_CLIENT_ID=c", "AWS_ROLE_ARN=b ARM_CLIENT_ID=c", "azure google"},
		{"AWS_ROLE_ARN=a AWS_PROFILE_ROLES=x=1", "AWS_ROLE_ARN=a AWS_PROFILE_ROLES=x=2", "azure google"},
		{"ARM_CLIENT_ID=c GOOGLE_CREDENTIALS=a", "ARM_CLIENT_ID=d", "aws"},
		{"TF_VAR_role=a", "TF_VAR_role=b", ""},
	} {
		if got := strings.Join(sameIdentityIn(strings.Fields(tt.plan), strings.Fields(tt.apply)), " "); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
	if got := sameIdentityIn(nil, nil); got != nil {
		t.Errorf("credentials from a command are the same in %v", got)
	}
}
