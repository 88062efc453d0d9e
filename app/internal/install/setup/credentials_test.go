package setup_test

import (
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestCredentialsOnThePage(t *testing.T) {
	t.Parallel()
	const secret, role = "file:hunter2", "arn:aws:iam::123456789012:role/read"
	f, s := newForge(t, forgetest.NewGitLab), newServer(t, "")
	b := s.connect(s.link(), "gitlab", f, f.Token(f.User("chant")))
	send := func(repo string, pairs ...string) *browser {
		b.submit(append(pairs, "repository", "acme/infra", "c0repository", repo, "c0env", "prod", "c0planawsRole", role)...)
		if strings.Contains(b.page, "hunter2") {
			t.Fatalf("a secret is shown:\n%s", b.page)
		}
		return b
	}
	stale := *b
	send("acme/apps", "c0planvars", secret, "c0applyvars", "KEY="+secret+"\r\nPATH=x\r\nOLD=1").shows(refused, "plan variables of prod, line 1", role, "saved KEY")
	stale.submit("c0remove", "on").shows(refused, "out of date", "saved KEY")
	send("acme/apps").shows(refused, `"acme/apps", which is not selected`)
	send("acme/infra").shows(refused, `acme/infra in prod: apply.env: "PATH" is not an allowed`)
	send("acme/infra", "c0applyunset", "PATH", "c1repository", "acme/infra", "c1env", "dev", "c1planvars", "A=1", "more", "").shows(ok, `name="c2env"`)
	send("acme/infra", "c0awsAccount", "1234").shows(refused, "12 digits", `value="1234"`)
	send("acme/infra", "c0awsAccount", "1234-5678-9012").shows(refused, "either an AWS account")
	send("acme/infra", "c1repository", "acme/infra", "c1env", "dev", "c1awsAccount", "1234-5678-9012").shows(ok, "aws_iam_openid_connect_provider", "public https")
	s.awaitLog(serving, 1)
	s.revealsNo(secret)

	b.open(s.newLink(false)).submit("externalUrl", s.url, "forge", "keep").shows(ok, role, "::123456789012:role/chant-acme-infra-dev-apply")
	send("acme/infra", "c0applyvars", "OLD=2", "c1remove", "on").shows(ok, "chant is connected")
	s.awaitLog(serving, 2)
	got := s.config().Credentials
	if len(got) != 1 || got[0].Plan.AWSRole != role || string(got[0].Apply.Env["KEY"].Value()) != secret || string(got[0].Apply.Env["OLD"].Value()) != "2" {
		t.Errorf("credentials: %+v", got)
	}

	check(t, os.WriteFile(s.source.Path, []byte(`credentials: [{repository: acme/infra, env: prod, name: dns, roots: [dns], owners: ["`+s.config().Forges()[0].Instance.Principal("alice")+`"]}]`), 0o600))
	if len(s.config().Credentials) != 2 {
		t.Error("an entry for some roots replaces the default one")
	}
	for _, file := range []string{"credentials: [{repository: ACME/infra, env: prod}]", "repositories: [acme/apps]"} {
		check(t, os.WriteFile(s.source.Path, []byte(file), 0o600))
		if c := s.config(); strings.Contains(c.Redacted(), role) || !strings.Contains(strings.Join(c.Notes(), ""), "credentials of acme/infra in prod") {
			t.Errorf("%s does not override the page: %v", file, c.Notes())
		}
	}
}
