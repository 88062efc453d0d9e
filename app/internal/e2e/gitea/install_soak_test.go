//go:build soak

package gitea_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

func TestFromTheArchiveToAnApplyInTenActions(t *testing.T) {
	t.Parallel()
	if ranOffline(t) {
		return
	}
	testenv.Isolation(t, "landlock")
	w := &world{t: t, org: "acme", env: "prod", Server: gitea.Get(t, "alice", "bob")} // this process starts its own Gitea
	w.create(map[string]string{"alice": "write", "bob": "write"})
	w.commit("alice", "main", map[string]string{"network/main.tf": networkRoot})
	m, aws, b := newMachine(t), startCloud(t), browsertest.Start(t)
	aws.Bucket(t, "state")
	// The tests of app/internal/dev/dist cover the real archive, which takes long to build.
	giteatest.Output(t, exec.Command("tar", "-cf", filepath.Join(m.home, "chant.tar"), "--transform", "s/.*/chant/", testenv.Chant(t)))
	m.run("tar -xf chant.tar -C bin chant")
	actions := watch(t, m.history(), b)

	token := w.Token(t, giteatest.Admin, "write:admin", "write:repository", "read:user")
	link := m.serve()
	base, _, _ := strings.Cut(link, "/setup")
	connect := func(token, account string) {
		b.Fill("#webUrl", w.URL)
		b.Fill("#token", token)
		if account != "" {
			b.Fill("#account", account)
		}
		b.Follow("button")
	}
	b.Open(link)
	b.Click(`[value=forgejo]`)
	b.Look("setup-start")
	connect(token, "")

	b.Click("[name=onboard]") // this user runs chant init
	b.Fill("#c0awsAccount", "123456789012")
	b.Fill("#c0planvars", aws.endpoints)
	b.Fill("#c0applyvars", aws.endpoints)
	b.Look("setup-repositories")
	b.Follow("button")
	b.WaitText("Protected the branch main")
	b.Look("setup-done")
	w.database, w.sweeps = filepath.Join(m.home, ".local/state/chant/chant.db"), 1
	w.idle()
	read := func(script string) string {
		return browsertest.Run(b, "copying "+script, chromedp.Evaluate[string](script))
	}

	roles := aws.apply(m.history(), string(must(base64.StdEncoding.DecodeString(read(`document.querySelector("a.trust").href.split(",")[1]`)))(t)))

	m.run("git clone -q " + w.Remote("bob", w.repo) + " infra; cd infra; git switch -qc add-chant; " + read(`document.querySelector("#init").innerText`))

	m.run(`cd infra; sed -i s/10.0.0.0/10.1.0.0/ network/main.tf; git add -A
		git -c user.name=bob -c user.email=bob@example.com commit -qm "Move the network"; git push -q origin add-chant`)
	p := w.open("bob", "add-chant", "Move the network")
	w.noted(p, "### chant: ")
	if note := w.note(p).Body; strings.Contains(note, "failed") {
		t.Fatal(note)
	}
	w.noted(p, "aws_ssm_parameter.cidr")

	// The user needs none of these checks.
	aws.assumed(roles["plan"])
	m.doctor("--branch add-chant")
	b.Follow("a.primary")
	b.Follow("a.primary") // sign in through the OAuth application that setup created
	b.Fill("#user_name", "alice")
	b.Fill("#password", "secret-secret")
	b.Follow("form button.primary")
	b.Follow("#authorize-app")
	b.WaitText("Sign out")
	b.Open(link)
	b.WaitText("Setup is closed")
	b.Open(fmt.Sprintf("%s/acme/infra/pulls/%d", w.URL, p.number))
	b.WaitText("aws_ssm_parameter.cidr")
	b.WaitText("Press Approve")
	b.Screenshot("setup-first-note")

	w.reviews("alice", p, w.line(p, p.op()))
	w.noted(p, "alice")

	w.merge(p, "merge")
	w.status(p.head, "chant/apply", "success", "applied")
	if done := append(actions(notActions), "allowing webhooks to a private address in Gitea's app.ini"); len(done) > 10 {
		t.Errorf("the first apply took %d actions:\n%s", len(done), strings.Join(done, "\n"))
	}
	_, state := aws.S3(t, http.MethodGet, "state/network", "")
	for _, got := range [][]byte{state, aws.Call(t, "ssm", "AmazonSSM.GetParameter", `{"Name": "cidr"}`)} {
		if !strings.Contains(string(got), "10.1.0.0/16") {
			t.Errorf("after the apply: %s", got)
		}
	}
	aws.assumed(roles["plan"], roles["apply"])

	// A second setup, with the account's own token, leaves one webhook, which doctor then tests.
	w.Do(t, giteatest.Admin, "PATCH", "admin/users/chant", object{"login_name": "chant", "password": "secret-secret"}, nil)
	b.Open(base + regexp.MustCompile(`/setup\?token=\w+`).FindString(m.run("chant setup")))
	b.Click(`[value=forgejo]`)
	connect(token, "chant")
	b.WaitText("choose another name")
	b.Look("setup-connect")
	b.Open(base + "/setup/connect")
	connect(w.Token(t, "chant", "read:repository", "read:issue", "read:user"), "")
	b.Follow("button")
	b.WaitText("chant needs the scope write:repository, for statuses and pushes; and the scope write:issue")
	b.Look("setup-refused")
	b.Open(base + "/setup/connect")
	connect(w.Token(t, "chant", "write:repository", "write:issue", "write:user", "read:organization"), "")
	b.Follow("button")
	b.WaitText("chant is connected")
	var hooks []object
	if w.as(giteatest.Admin, "GET", "hooks", nil, &hooks); len(hooks) != 1 {
		t.Errorf("webhooks: %v", hooks)
	}
	m.doctor("")
	if refs := m.run("git -C infra ls-remote origin"); strings.Contains(refs, "doctor") {
		t.Errorf("test refs remain:\n%s", refs)
	}
	m.run("chant migrate; chant replay 1; chant cancel acme/infra --pr 1 || test $? = 3")
	if printed := m.run("chant config print"); !strings.Contains(printed, "- acme/infra") || !strings.Contains(printed, "# From the setup page: externalUrl") {
		t.Errorf("chant config print:\n%s", printed)
	}
}
