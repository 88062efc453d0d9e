//go:build e2e || soak

package gitea_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// patterns is a policy's string or list of strings.
type patterns []string

func (p *patterns) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		text = fmt.Appendf(nil, "[%s]", text)
	}
	return json.Unmarshal(text, (*[]string)(p))
}

func (p patterns) match(text string) bool {
	return slices.ContainsFunc(p, func(pattern string) bool {
		start, _, _ := strings.Cut(strings.ReplaceAll(pattern, "?", "*"), "*")
		return strings.HasPrefix(text, start) &&
			regexp.MustCompile("^"+strings.NewReplacer(`\*`, ".*", `\?`, ".").Replace(regexp.QuoteMeta(pattern))+"$").MatchString(text)
	})
}

type statement struct {
	Effect                                   string
	Action, NotAction, Resource, NotResource patterns
	Condition                                map[string]map[string]patterns
}

// applies takes a condition that it does not know as false in an Allow, and as true in a Deny.
func (s statement) applies(n need) bool {
	holds := s.Condition == nil || s.Effect == "Deny"
	if boundary := s.Condition["StringNotEquals"]["iam:PermissionsBoundary"]; boundary != nil {
		holds = !slices.Contains(boundary, n.boundary)
	}
	return holds && (s.Action.match(n.action) || s.NotAction != nil && !s.NotAction.match(n.action)) &&
		(s.Resource.match(n.resource) || s.NotResource != nil && !s.NotResource.match(n.resource))
}

type policy struct{ Statement []statement }

func (p policy) allows(n need) bool {
	has := func(effect string) bool {
		return slices.ContainsFunc(p.Statement, func(s statement) bool { return s.Effect == effect && s.applies(n) })
	}
	return has("Allow") && !has("Deny")
}

// refuses returns the actions of the needs that the policy does not allow.
func (p policy) refuses(needs map[need]bool) (actions []string) {
	for n := range needs {
		if !p.allows(n) {
			actions = append(actions, n.action)
		}
	}
	slices.Sort(actions)
	return slices.Compact(actions)
}

func (p *policy) add(t *testing.T, document string) {
	t.Helper()
	var more policy
	if err := json.Unmarshal([]byte(document), &more); err != nil {
		t.Fatalf("%v: %.200s", err, document)
	}
	p.Statement = append(p.Statement, more.Statement...)
}

// managedPolicy returns moto's copy of a document of AWS.
func (c *cloud) managedPolicy(arn string) string {
	c.t.Helper()
	var answer struct {
		Version  string `xml:"GetPolicyResult>Policy>DefaultVersionId"`
		Document string `xml:"GetPolicyVersionResult>PolicyVersion>Document"`
	}
	for _, action := range []string{"GetPolicy", "GetPolicyVersion"} {
		form := url.Values{"Action": {action}, "PolicyArn": {arn}, "VersionId": {answer.Version}, "Version": {"2010-05-08"}}
		req := must(http.NewRequestWithContext(c.t.Context(), http.MethodPost, c.URL, strings.NewReader(form.Encode())))(c.t)
		req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/iam/aws4_request, SignedHeaders=host, Signature=0")
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		res := must(http.DefaultClient.Do(req))(c.t)
		err := xml.NewDecoder(res.Body).Decode(&answer)
		if _ = res.Body.Close(); err != nil {
			c.t.Fatal(err)
		}
	}
	if decoded, err := url.PathUnescape(answer.Document); err == nil {
		return decoded
	}
	return answer.Document
}

const (
	key     = "arn:aws:kms:us-east-1:123456789012:key/state"
	secret  = "arn:aws:secretsmanager:us-east-1:123456789012:secret:"
	roles   = "role/chant-acme-infra-dev-"
	second  = "arn:aws:iam::222222222222:"
	objects = "arn:aws:s3:::"
)

// choices calls the printed Terraform once for each set of variables.
var choices = map[string]string{
	"default": "",
	"bounded": "manage_iam = \"bounded\"\ns3_objects = [\"acme-infra/*\"]",
	"second":  `first_account = "111111111111"`,
	"all": "manage_iam = \"all\"\nkms_keys = [\"" + key + "\"]\nsecrets = [\"" + secret + "db-??????\"]\nother_accounts = [\"222222222222\"]\n" +
		`s3_objects = ["acme-*-state/*", "acme-*-artifacts/app.zip"]`,
}

// printedPolicies plans the printed Terraform, and returns policies by names such as "all plan" and "all plan trust".
func (c *cloud) printedPolicies(mirror string) map[string]policy {
	t := c.t
	t.Helper()
	dir, printed := t.TempDir(), t.TempDir()
	writeFile(t, printed, "chant.tf", credentials.AWSTrust("https://chant.example.com", engine.Repo{Owner: "acme", Name: "infra"}, "dev", ""))
	for name, variables := range choices {
		writeFile(t, dir, name+".tf", fmt.Sprintf("module %q {\nsource = %q\n%s\n}\n", name, printed, variables))
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `"$0" init -plugin-dir "$1" >&2; "$0" plan -no-color -out p >&2; "$0" show -json p`, testenv.Planner(t), mirror)
	var log strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(c.Env(), "HOME="+dir, "CHECKPOINT_DISABLE=1", "GOGC=400"), &log
	out, err := cmd.Output()
	var plan struct {
		Changes []struct {
			Module string          `json:"module_address"`
			Index  json.RawMessage `json:"index"`
			Change struct {
				After struct {
					Policy  string `json:"policy"`
					Managed string `json:"policy_arn"`
					Trust   string `json:"assume_role_policy"`
				} `json:"after"`
			} `json:"change"`
		} `json:"resource_changes"`
	}
	if err != nil || json.Unmarshal(out, &plan) != nil || !strings.Contains(log.String(), "cannot create an IAM role") {
		t.Fatalf("want a plan that warns of the missing choice: %v\n%s", err, &log)
	}
	policies, managed := map[string]policy{}, map[string]string{}
	for _, r := range plan.Changes {
		name, after := strings.TrimPrefix(r.Module, "module.")+" "+strings.Trim(string(r.Index), `"`), r.Change.After
		if after.Trust != "" {
			name += " trust"
		}
		if after.Managed != "" && managed[after.Managed] == "" {
			managed[after.Managed] = c.managedPolicy(after.Managed)
		}
		if p, document := policies[name], after.Policy+after.Trust+managed[after.Managed]; document != "" {
			p.add(t, document)
			policies[name] = p
		}
	}
	return policies
}

// checkRights evaluates the recorded calls, and those that must never succeed, against the printed roles.
func (c *cloud) checkRights(mirror string) {
	t := c.t
	t.Helper()
	policies := c.printedPolicies(mirror)
	c.mu.Lock()
	defer c.mu.Unlock()
	plan, apply := c.needs[planKey], c.needs[applyKey]
	for _, n := range slices.Concat(slices.Collect(maps.Keys(plan)), slices.Collect(maps.Keys(apply))) {
		if strings.Contains(n.action, " ") {
			t.Errorf("add the call %s to restActions", n.action)
		}
	}
	if !plan[need{action: "lambda:GetFunction"}] || !apply[need{action: "lambda:UpdateFunctionCode"}] {
		t.Errorf("calls are missing: plans made %v, and applies %v", plan, apply)
	}
	states := maps.Clone(plan)
	delete(states, need{action: "s3:GetObject", resource: objects + "acme-dev-artifacts/app.zip"})
	delete(states, need{action: "s3:GetObject", resource: objects + "acme-prod-artifacts/app.zip"})
	if got := slices.Concat(policies["default plan"].refuses(states), policies["all plan"].refuses(plan), policies["all apply"].refuses(apply)); len(got) > 0 {
		t.Errorf("the roles refuse %v", got)
	}
	if got := policies["default apply"].refuses(apply); !slices.Contains(got, "iam:CreateRole") || !slices.Contains(got, "iam:PassRole") {
		t.Errorf("without manage_iam, the apply role refuses only %v", got)
	}
	if got := policies["all plan"].refuses(apply); !slices.Contains(got, "s3:PutObject") {
		t.Errorf("of the apply's calls, the plan role refuses only %v", got)
	}
	checkLimits(t, policies)
}

func checkLimits(t *testing.T, policies map[string]policy) {
	t.Helper()
	const boundary = account + "policy/chant-acme-infra-dev-boundary"
	policies["widened plan"] = policy{append([]statement{{Effect: "Allow", Action: patterns{"sts:*"}, Resource: patterns{"*"}}}, policies["all plan"].Statement...)}
	for _, tt := range []struct {
		role string
		need need
		want bool
	}{
		{"default plan", need{"s3:GetObject", objects + "acme/env:/prod/app.tfstate", ""}, true},
		{"default plan", need{"s3:GetObject", objects + "acme-terraform-state/app", ""}, true},
		{"default plan", need{"s3:GetObject", objects + "acme-backups/db.sql", ""}, false},
		{"default plan", need{"s3:GetObjectVersion", objects + "acme-backups/db.sql", ""}, false},
		{"default plan", need{"s3:GetBucketPolicy", objects + "acme-backups", ""}, true},
		{"default apply", need{"s3:GetObject", objects + "acme-backups/db.sql", ""}, true},
		{"bounded plan", need{"s3:GetObject", objects + "acme-infra/app", ""}, true},
		{"bounded plan", need{"s3:GetObject", objects + "other/app.tfstate", ""}, false},
		{"default plan", need{"dynamodb:GetItem", "locks", ""}, true},
		{"default plan", need{"dynamodb:Scan", "users", ""}, false},
		{"default plan", need{"kms:Decrypt", key, ""}, false},
		{"all plan", need{"kms:Decrypt", key, ""}, true},
		{"all plan", need{"kms:Decrypt", key + "2", ""}, false},
		{"default plan", need{"secretsmanager:GetSecretValue", secret + "db-a1B2c3", ""}, false},
		{"all plan", need{"secretsmanager:GetSecretValue", secret + "db-a1B2c3", ""}, true},
		{"all plan", need{"secretsmanager:GetSecretValue", secret + "other-a1B2c3", ""}, false},
		{"all plan", need{"sts:AssumeRole", second + roles + "plan", ""}, true},
		{"widened plan", need{"sts:AssumeRole", second + roles + "apply", ""}, false},
		{"widened plan", need{"sts:AssumeRole", account + roles + "apply", ""}, false},
		{"all apply", need{"sts:AssumeRole", second + roles + "apply", ""}, true},
		{"all apply", need{"iam:UpdateAssumeRolePolicy", account + roles + "apply", ""}, false},
		{"all apply", need{"iam:AttachRolePolicy", account + "role/chant-acme-infra-prod-plan", ""}, false},
		{"all apply", need{"iam:DeleteOpenIDConnectProvider", account + "oidc-provider/chant.example.com", ""}, false},
		{"bounded apply", need{"iam:CreateRole", account + "role/estate/app", boundary}, true},
		{"bounded apply", need{"iam:CreateRole", account + "role/estate/app", ""}, false},
		{"bounded apply", need{"iam:DeleteRolePermissionsBoundary", account + "role/estate/app", boundary}, false},
		{"bounded apply", need{"iam:PassRole", account + "role/administrator", ""}, false},
		{"bounded apply", need{"iam:CreatePolicyVersion", boundary, ""}, false},
		{"bounded 0", need{"sns:Publish", "", ""}, true}, // the boundary
		{"bounded 0", need{"iam:PutRolePolicy", account + roles + "plan", ""}, false},
	} {
		if p, found := policies[tt.role]; !found || p.allows(tt.need) != tt.want {
			t.Errorf("want %+v", tt)
		}
	}
	for _, phase := range []string{"plan", "apply"} {
		trust := policies["second "+phase+" trust"].Statement
		if len(trust) != 1 || !slices.Equal(trust[0].Condition["StringEquals"]["aws:PrincipalArn"], patterns{"arn:aws:iam::111111111111:" + roles + phase}) {
			t.Errorf("the %s role of a second account trusts %+v", phase, trust)
		}
	}
}
