package credentials

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
)

//go:embed trust.tf.tmpl
var trust string

var notInRoleName = regexp.MustCompile(`[^\w.-]+`)

// AWSTrust returns the Terraform that creates the trust and the two roles of a credentials entry; "" is the default one.
func AWSTrust(issuerURL string, repo engine.Repo, env, entry string) string {
	quote := func(s string) string { return escapeHCL(strconv.Quote(s)) }
	pattern := func(kind stage.CredentialKind) string {
		return quote(subjectPrefix(stage.Access{Repo: repo, Env: env, Kind: kind, Entry: entry}) + ":root:*")
	}
	return strings.NewReplacer(
		"ISSUER", quote(strings.TrimSuffix(issuerURL, "/")), "NAME", quote(AWSRoleName(repo, env, entry)), "AUDIENCE", quote(awsAudience), "PLAN", pattern(stage.ForPlan), "APPLY", pattern(stage.ForApply),
	).Replace(trust)
}

// AWSRoleName returns the name of the roles of AWSTrust, without -plan or -apply.
func AWSRoleName(repo engine.Repo, env, entry string) string {
	name := notInRoleName.ReplaceAllString(strings.TrimSpace("chant "+repo.FullName()+" "+env+" "+entry), "-")
	if len(name+"-apply") > 64 {
		name = fmt.Sprintf("%.49s-%.4x", name, sha256.Sum256([]byte(name)))
	}
	return name
}
