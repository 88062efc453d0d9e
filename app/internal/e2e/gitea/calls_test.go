//go:build e2e || soak

package gitea_test

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

const account = "arn:aws:iam::123456789012:"

// need is a right that a call needs. Only IAM's resources are read from calls, so a policy must
// allow the other calls on every resource.
type need struct {
	action, resource string
	// boundary is the condition key iam:PermissionsBoundary.
	boundary string
}

// restActions are the IAM actions of REST calls, from the Service Authorization Reference.
var restActions = [][2]string{
	{`s3 GET /[^/]+/?\?.*list-type=2.*`, "ListBucket"},
	{`s3 GET /[^/]+/.+\?tagging.*`, "GetObjectTagging"},
	{`s3 (GET|HEAD) /[^/]+/[^?]+(\?x-id=GetObject)?`, "GetObject"},
	{`s3 PUT /[^/]+/[^?]+(\?x-id=PutObject)?`, "PutObject"},
	{`s3 DELETE /[^/]+/[^?]+(\?x-id=DeleteObject)?`, "DeleteObject"},
	{`lambda POST /[\d-]+/functions`, "CreateFunction"},
	{`lambda GET /[\d-]+/functions/[^/]+`, "GetFunction"},
	{`lambda GET /[\d-]+/functions/[^/]+/configuration`, "GetFunctionConfiguration"},
	{`lambda GET /[\d-]+/functions/[^/]+/versions.*`, "ListVersionsByFunction"},
	{`lambda GET /[\d-]+/functions/[^/]+/code-signing-config`, "GetFunctionCodeSigningConfig"},
	{`lambda PUT /[\d-]+/functions/[^/]+/code`, "UpdateFunctionCode"},
}

var signature = regexp.MustCompile(`Credential=([^/]+)/\d+/[^/]+/([^/]+)/`)

// needsOf returns the access key of a request and what it needs. The action of an unknown call is its request line.
func needsOf(r *http.Request, body []byte) (key string, needs []need) {
	signed := signature.FindStringSubmatch(r.Header.Get("Authorization"))
	if signed == nil {
		return "", nil
	}
	key, service := signed[1], signed[2]
	form, _ := url.ParseQuery(string(body))
	_, target, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	line, name := service+" "+r.Method+" "+r.URL.RequestURI(), cmp.Or(target, form.Get("Action"))
	for _, rest := range restActions {
		if name == "" && regexp.MustCompile("^"+rest[0]+"$").MatchString(line) {
			name = rest[1]
		}
	}
	n := need{action: service + ":" + name, boundary: form.Get("PermissionsBoundary")}
	if name == "" {
		n.action = line
	}
	if n.action == "s3:GetObject" {
		n.resource = objects + strings.TrimPrefix(r.URL.Path, "/")
	}
	if role := form.Get("RoleName"); role != "" {
		n.resource = account + "role" + cmp.Or(form.Get("Path"), "/") + role
	}
	var function struct {
		Role string `json:"Role"`
	}
	if service == "lambda" && json.Unmarshal(body, &function) == nil && function.Role != "" {
		return key, []need{n, {action: "iam:PassRole", resource: function.Role}}
	}
	return key, []need{n}
}
