package awsenv

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
)

func TestCredentialsComeOnlyFromTheSet(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "of-the-server")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token := r.FormValue("WebIdentityToken"); token != "" {
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>web-%s</AccessKeyId>
				<Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, token)
			return
		}
		fmt.Fprintf(w, `{"AccessKeyId": "pod-%s"}`, r.Header.Get("Authorization"))
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, pairs := range map[string][]string{
		"static":            {"AWS_ACCESS_KEY_ID=static", "AWS_SECRET_ACCESS_KEY=x"},
		"web-token":         {"AWS_WEB_IDENTITY_TOKEN_FILE=" + file, "AWS_ROLE_ARN=arn:aws:iam::123456789012:role/r"},
		"pod-token":         {"AWS_CONTAINER_CREDENTIALS_FULL_URI=" + server.URL, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=" + file},
		"no AWS identity":   {"AWS_PROFILE=default"},
		"not an AWS region": {"AWS_REGION=example.test/"},
	} {
		var got aws.Credentials
		c, err := Parse(append([]string{"AWS_REGION=us-east-1", "AWS_ENDPOINT_URL=" + server.URL}, pairs...)).Config("S3", "")
		if err == nil {
			got, err = c.Credentials.Retrieve(t.Context())
		}
		if got.AccessKeyID != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%v: got %q, %v; want %q", pairs, got.AccessKeyID, err, want)
		}
	}
}
