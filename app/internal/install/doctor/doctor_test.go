package doctor_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/dev/pasted"
	"github.com/chant-bot/chant/app/internal/dev/servertest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/gitlab"
)

func must[T any](v T, err error) T { return forgetest.Must(v, err) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const (
	secret      = "hunter2-hunter2"
	declaration = `{"name": "infra", "schema": 1, "minReader": "0.108.0",
		"ci": {"green": {"branch": "main", "window": "24h", "phases": {"check": ["lint"]}, "require": ["check"]}},
		"x-bot": {"tick": false, "gitlabTagPipelines": false, "envs": [{"name": "prod", "applyOnMerge": true}]}}`
	workflow = ".github/workflows/ci.yml"
	jobs     = "\njobs: {lint: {runs-on: any, steps: [{run: make}]}}\n"
	ruleset  = `{"id": %d, "name": "chant", "target": %q, "enforcement": "active", "current_user_can_bypass": %q,
		"conditions": {"ref_name": {"include": [%q], "exclude": []}}, "rules": [{"type": "creation"}, {"type": "update"}, {"type": "deletion"}]}`
	reviewed = `{"id": 3, "target": "branch", "enforcement": "active", "conditions": {"ref_name": {"include": ["~DEFAULT_BRANCH"]}},
		"rules": [{"type": "pull_request", "parameters": {"required_approving_review_count": 1}}]}`
)

// world is a correct installation with a running server.
type world struct {
	t            *testing.T
	config       *config.Config
	forge        *forgetest.Forge
	repo         *forgetest.Repo
	app          *forgetest.App
	installation *forgetest.Installation
	branch       string
	wait         time.Duration
}

func newWorld(t *testing.T, kind engine.ForgeKind) *world {
	t.Helper()
	start := map[engine.ForgeKind]func(forgetest.Options) (*forgetest.Forge, error){
		engine.GitHub: forgetest.NewGitHub, engine.GitLab: forgetest.NewGitLab, engine.Forgejo: forgetest.NewGitea,
	}[kind]
	w := &world{t: t, forge: must(start(forgetest.Options{Dir: t.TempDir()})), wait: time.Minute}
	t.Cleanup(func() { _ = w.forge.Close() })
	w.repo = must(w.forge.CreateRepo("acme", "infra"))
	head := w.commit(map[string]string{
		"chant.workspace.json": declaration, "net/main.tf": `terraform { required_version = "~> 1.9" }`,
		"chant.config.json":  `{"terraform": {"roots": {"net": {"dir": "net"}}}}`,
		"net.component.json": `{"name": "net", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "net"}]}]}`,
		workflow:             "on: {push: {branches: [main]}}" + jobs,
	})
	must(w.repo.SetCheck(head, "lint", "completed", "success"))

	address, key, bot := "127.0.0.1:"+testenv.Port(t), string(kind)+".", w.forge.User("chant")
	hookURL := "http://" + address + "/webhooks/" + string(kind)
	set := map[string]string{
		"listen": address, "externalUrl": "http://" + address, "stateDir": t.TempDir(), "repositories": "acme/infra", "isolation": "none",
		"terraform": must(filepath.Abs("testdata/terraform")), key + "webUrl": w.forge.URL(), key + "apiUrl": w.forge.APIURL(), key + "webhookSecrets": secret,
	}
	instance := engine.Instance{Kind: kind, Host: strings.TrimPrefix(w.forge.URL(), "http://")}
	var hooks forges.WebhookWriter
	if kind != engine.GitHub {
		w.repo.SetPermission(bot, "admin")
		set[key+"token"] = w.forge.Token(bot)
	}
	switch kind {
	case engine.GitHub:
		w.app = must(w.forge.CreateApp(forgetest.AppOptions{Slug: "chant"}))
		w.installation = must(w.app.Install("acme"))
		set[key+"appId"], set[key+"privateKey"] = fmt.Sprint(w.app.ID), string(w.app.PrivateKeyPEM())
		w.rulesets("always", "refs/tags/ci/**/*")
	case engine.GitLab:
		hooks = must(gitlab.New(gitlab.Config{Instance: instance, APIURL: w.forge.APIURL(), Token: set[key+"token"]}))
		w.protect("protected_branches", `[{"name": "chant/lifecycle", "push_access_levels": [{"access_level": 40, "user_id": %d}], "merge_access_levels": [{"access_level": 0}]}, {"name": "main"}]`, bot.ID)
		w.protect("approval_rules", `[{"approvals_required": 1}]`)
		w.protect("protected_tags", `[{"name": "ci/*", "create_access_levels": [{"access_level": 40, "user_id": %d}]}]`, bot.ID)
	case engine.Forgejo:
		hooks = must(forgejo.New(forgejo.Config{Instance: instance, APIURL: w.forge.APIURL(), Token: set[key+"token"]}))
		w.protect("branch_protections", `[{"rule_name": "chant/lifecycle", "enable_push": true, "enable_push_whitelist": true, "push_whitelist_usernames": ["chant"], "enable_merge_whitelist": true},
			{"rule_name": "main", "required_approvals": 1}]`)
		w.protect("tag_protections", `[{"name_pattern": "ci/**", "whitelist_usernames": ["chant"]}]`)
	}
	file := filepath.Join(t.TempDir(), "bot.yml")
	if err := os.WriteFile(file, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	w.config = must(config.Load(config.ServerSource{Source: config.Source{Path: file, Set: set}}))
	w.config.Credentials = []config.Credentials{{
		Repository: "acme/infra", Env: "prod",
		Plan:  config.CredentialsSet{Command: []string{"echo", "KEY=read-" + secret}},
		Apply: config.CredentialsSet{Command: []string{"echo", "KEY=write-" + secret}},
	}}
	w.serve(*w.config)
	if hooks != nil {
		must(hooks.EnsureWebhook(t.Context(), engine.Repo{Instance: instance, Owner: "acme", Name: "infra"}, hookURL, secret))
	} else {
		w.app.Deliver(hookURL, secret)
	}
	return w
}

// serve takes a copy, so that tests can change what doctor is given.
func (w *world) serve(c config.Config) {
	c.Credentials = slices.Clone(c.Credentials)
	server := must(app.New(w.t.Context(), &c, "test", slog.New(slog.DiscardHandler)))
	_, done, err := servertest.Start(w.t.Context(), server, c.Listen)
	check(w.t, err)
	w.t.Cleanup(func() { check(w.t, <-done) })
}

func (w *world) commit(files map[string]string) string {
	return must(w.repo.Commit("main", files, w.forge.User("alice")))
}

func (w *world) protect(list, format string, args ...any) {
	check(w.t, w.repo.Protect(list, fmt.Sprintf(format, args...)))
}

func (w *world) rulesets(bypass, tags string) {
	w.protect("rulesets", "["+ruleset+","+ruleset+","+reviewed+"]", 1, "branch", bypass, "refs/heads/chant/lifecycle", 2, "tag", bypass, tags)
}

func (w *world) testRefs() string {
	return string(must(exec.Command("git", "-C", w.repo.Dir(), "for-each-ref", "refs/heads/chant/doctor*", "refs/tags/ci/doctor", "refs/chant/lease/doctor*").Output()))
}

// expect runs doctor. want has the start of "check: status: message" for every result that is not ok.
func (w *world) expect(want ...string) {
	w.t.Helper()
	if w.config.Isolation == "none" {
		want = append(want, "sandbox: warning: isolation is none")
	}
	report := must(app.Doctor(w.t.Context(), w.config, app.DoctorOptions{Branch: w.branch, Wait: w.wait, Progress: func(string) {}}))
	fails := slices.ContainsFunc(want, func(s string) bool { return strings.Contains(s, ": failed") })
	for _, r := range report.Checks {
		line := fmt.Sprintf("%s: %s: %s\n%s", r.Check, r.Status, r.Message, r.Fix)
		at := slices.IndexFunc(want, func(s string) bool {
			start, rest, _ := strings.Cut(s, "…")
			return strings.HasPrefix(line, start) && strings.Contains(line, rest)
		})
		if at >= 0 {
			want = slices.Delete(want, at, at+1)
		}
		if at < 0 && r.Status != "ok" || r.Status == "failed" && r.Fix == "" {
			w.t.Errorf("unexpected, or without a fix: %s", line)
		}
	}
	if len(want) > 0 || report.Failed() != fails || strings.Contains(report.Text(), secret) {
		w.t.Errorf("missing %q in\n%s", want, report.Text())
	}
	if left := w.testRefs(); left != "" {
		w.t.Errorf("refs remain:\n%s", left)
	}
}

func TestOnGitea(t *testing.T) {
	t.Parallel()
	testenv.Sandbox(t)
	w := newWorld(t, engine.Forgejo)
	w.config.Isolation = "auto"
	w.expect("push-ledger: ok", "push-tag: ok", "push-lease: ok", "webhook: ok", "webhook-delivery: ok", "planners: ok…terraform 1.9.8", "sandbox: ok")

	w.wait = time.Millisecond
	w.repo.EditWebhooks("active", false)
	w.repo.EditWebhooks("events", []string{"push", "delete", "pull_request", "pull_request_sync", "pull_request_review"})
	w.repo.EditWebhooks("config", map[string]string{"url": "http://old.test/webhooks/forgejo", "content_type": "form"})
	w.protect("branch_protections", `[{"rule_name": "chant/lifecycle", "enable_push": true, "enable_push_whitelist": true, "push_whitelist_usernames": ["alice"]},
		{"rule_name": "main", "required_approvals": 1, "enable_push": true}]`)
	w.protect("tag_protections", `[{"name_pattern": "ci/green/*", "whitelist_usernames": ["chant"]}]`)
	check(t, w.repo.SetPushRules(forgetest.PushRules{Protected: "refs/chant/", Message: "no custom refs"}))
	w.commit(map[string]string{
		workflow: "on: push" + jobs, "net/main.tf": `terraform { required_version = ">= 99" }`,
		"chant.workspace.json": strings.Replace(declaration, `"lint"`, `"lint", "tset"`, 1),
	})
	shared := t.TempDir()
	check(t, os.Chmod(filepath.Dir(shared), 0o755))
	check(t, os.WriteFile(filepath.Join(shared, "plan.env"), []byte(secret+"\n"), 0o644))
	w.config.WritablePaths = []string{shared}
	w.config.Credentials = []config.Credentials{
		{Repository: "acme/infra", Env: "prod", Plan: config.CredentialsSet{File: filepath.Join(shared, "plan.env")}},
		{Repository: "acme/infra", Env: "production"},
		{Repository: "acme/infra", Env: "prod", Name: "data", Roots: []string{"absent"}},
	}
	w.expect(
		"credentials: warning…data of prod has none", `settings: warning: credentials[2].roots: "absent" matches no root`,
		"prerequisites: failed…line 1", "sandbox: failed…plan.env", "credentials: failed: prod…line 1", `settings: warning: credentials[1].env: "production" matches no`,
		"webhook: failed…URL is not", "webhook: failed…not active", "webhook: failed…content type", "webhook: failed…pull_request_comment",
		"webhook: warning…status", "webhook-delivery: failed…ALLOWED_HOST_LIST",
		"push-ledger: failed…not on the rule's allowlist", "push-lease: failed…no custom refs",
		"ledger-protection: failed…merge allowlist", "tag-protection: failed…no rule covers it",
		"ci-on-tags: failed: "+workflow, "check-names: failed…matches tset", "planners: failed…>= 99", "branch-review: warning…direct pushes",
	)
}

func TestOnGitHubFree(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitHub)
	w.forge.Faults.Forbid(forgetest.Match{Path: "/rulesets"}, "Upgrade to GitHub Pro or make this repository public to enable this feature.", 0)
	w.expect("ledger-protection: warning…forge an approval", "tag-protection: warning…paid plan", "branch-review: warning…paid plan", "push-ledger: ok")
}

func TestOnGitHub(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitHub)
	w.expect("ledger-protection: unchecked…who may bypass", "tag-protection: unchecked…who may bypass", "permissions: ok", "push-ledger: ok", "webhook-delivery: ok")

	const pipeline = ".github/workflows/chant-pr.yml"
	inCI := []string{"ledger-protection: unchecked", "tag-protection: unchecked", "planners: unchecked", "credentials: unchecked"}
	w.commit(map[string]string{"chant.workspace.json": strings.Replace(declaration, `"applyOnMerge"`, `"execution": "ci", "applyOnMerge"`, 1)})
	w.expect(append(inCI, "push-jobs: warning…regenerate")...)
	w.commit(map[string]string{pipeline: "on: {push: {branches: [main]}}\nname: chant-pr-prod\nenv: {CHANT_PUSH_APP_KEY: a}" + jobs})
	w.expect(append(inCI, "push-jobs: unchecked…CHANT_PUSH_APP_KEY")...)
	const rule = "rules: [{name: floor, contact: ops, minApprovals: 2}, {name: trial, contact: ops, minApprovals: 9, warnOnly: true}]"
	proposal, withoutRules := filepath.Join(t.TempDir(), "rules.yaml"), w.config
	check(t, os.WriteFile(proposal, []byte(rule), 0o600))
	ruled, _, err := w.config.WithRulesOf(proposal)
	check(t, err)
	w.config = ruled
	w.commit(map[string]string{"chant.workspace.json": strings.Replace(declaration, `"applyOnMerge"`, `"execution": "ci", "approvers": ["github:alice"], "applyOnMerge"`, 1)})
	w.expect(append(inCI, "push-jobs: unchecked", "rules: failed: prod runs in CI…rule floor", "rules: failed: prod needs 2 approvals")...)
	w.config = withoutRules
	w.commit(map[string]string{"chant.workspace.json": declaration})

	w.wait = time.Second
	w.app.Deliver(w.config.ExternalURL+"/webhooks/github", "another secret")
	permissions := forgetest.DefaultPermissions()
	delete(permissions, "checks")
	delete(permissions, "members")
	w.installation.SetPermissions(permissions)
	w.rulesets("never", "refs/tags/ci/*")
	check(t, w.forge.Quiesce(t.Context()))
	team := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":@acme/security"
	check(t, os.WriteFile(proposal, fmt.Appendf(nil, "rules: [{name: floor, contact: ops, approvalFrom: [%q]}]", team), 0o600))
	w.config, _, err = withoutRules.WithRulesOf(proposal)
	check(t, err)
	w.config.Credentials = nil
	check(t, w.repo.CreateTags(w.forge.User("alice"), must(w.repo.Head("main")), "ci"))
	w.expect(
		"permissions: failed…checks (read)", "permissions: warning…members", "check-names: unchecked…forbidden", "credentials: warning: prod has none",
		"push-ledger: failed…may not bypass", "push-tag: failed…while refs/tags/ci exists", "webhook-delivery: failed…Invalid HTTP Response: 401",
		"ledger-protection: unchecked", "tag-protection: failed…no active ruleset", "approvers: failed…cannot see the members of the team acme/security",
	)
	w.config.Rules = nil

	w.app.Deliver("", "")
	w.wait = time.Millisecond
	permissions = forgetest.DefaultPermissions()
	permissions["checks"] = "read"
	w.installation.SetPermissions(permissions)
	w.protect("rulesets", "[]")
	w.expect(
		"permissions: warning…checks (write), for the check run",
		"webhook: failed: no webhook points to", "webhook-delivery: failed…no webhook of the test push", "push-tag: failed",
		"ledger-protection: failed…creation, update, deletion", "tag-protection: failed", "credentials: warning", "branch-review: warning…no active ruleset",
	)

	w.installation.Uninstall()
	w.config.StateDir = t.TempDir()
	w.expect("settings: warning…is no repository", "database: failed", "repository: failed…install the app", "other checks: unchecked")
}

func TestRulesOnNames(t *testing.T) {
	t.Parallel()
	const onNames = `{"id": 4, "name": "names", "target": %q, "enforcement": "active", "current_user_can_bypass": "never",
		"conditions": {"ref_name": {"include": ["~ALL"]}}, "rules": [{"type": "%[1]s_name_pattern", "parameters": %s}]}`
	w := newWorld(t, engine.GitHub)
	for _, c := range []struct{ target, parameters, want string }{
		{"branch", `{"operator": "regex", "pattern": "^(main|chant/lifecycle)$"}`, "push-ledger: unchecked…branch_name_pattern"},
		{"branch", `{"operator": "starts_with", "pattern": "feature/"}`, "push-ledger: failed…branch_name_pattern"},
		{"branch", `{"operator": "ends_with", "pattern": "-wip", "negate": true}`, "push-ledger: ok"},
		{"tag", `{"operator": "contains", "pattern": "doctor", "negate": true}`, "push-tag: unchecked…tag_name_pattern"},
	} {
		names := fmt.Sprintf(onNames, c.target, c.parameters)
		w.protect("rulesets", "["+ruleset+","+ruleset+","+reviewed+",%s]", 1, "branch", "always", "refs/heads/chant/lifecycle", 2, "tag", "always", "refs/tags/ci/**/*", names)
		w.expect("ledger-protection: unchecked", "tag-protection: unchecked", c.want)
	}
}

func TestNamesThatDoNotExist(t *testing.T) {
	t.Parallel()
	for _, kind := range []engine.ForgeKind{engine.GitHub, engine.GitLab, engine.Forgejo} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, kind)
			w.forge.Team("acme", "platform").Add(w.forge.User("chant"))
			instance := engine.Instance{Kind: kind, Host: strings.TrimPrefix(w.forge.URL(), "http://")}
			rules := fmt.Sprintf(`"owners": [{"name": "db", "approvers": [%q]}, {"name": "teams", "codeowners": "CODEOWNERS", "syntax": "glob"}],
				"envs": [{"name": "prod", "approvers": [%q, %q], `, instance.Principal("@acme/dbs"), instance.Principal("alice"), instance.Principal("alcie"))
			w.commit(map[string]string{
				"chant.workspace.json": strings.Replace(declaration, `"envs": [{"name": "prod", `, rules, 1),
				"CODEOWNERS":           "/net/ @acme/platform @alice @nobody ops@example.com\n/db/ @reviewr\n",
			})
			want := []string{
				"approvers: warning: the account alcie does not exist, but the environment prod names it",
				"approvers: failed: the team acme/dbs does not exist…in the rule db",
				"approvers: warning: the account nobody does not exist, but CODEOWNERS names it",
				"approvers: failed: the account reviewr does not exist, but CODEOWNERS names it",
			}
			if kind == engine.GitHub {
				want = append(want, "ledger-protection: unchecked", "tag-protection: unchecked")
			}
			w.expect(want...)
		})
	}
}

func TestOnGitLab(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.expect("ledger-protection: ok", "tag-protection: ok", "ci-on-tags: ok", "check-names: ok", "credentials: ok", "declaration: ok")

	// A Developer could not delete a protected tag, and may read neither webhooks nor tag rules.
	w.repo.SetPermission(w.forge.User("chant"), "write")
	w.protect("protected_branches", `[{"name": "chant/*", "push_access_levels": [{"access_level": 40, "access_level_description": "Maintainers"}]}]`)
	w.commit(map[string]string{"chant.workspace.json": `{"name": 7}`})
	w.repo.RunGitLab17()
	w.expect(
		"permissions: warning: chant needs GitLab 18.11 or later, for the Approve button…upgrade GitLab from 17.11",
		"settings: unchecked", "permissions: warning…Maintainer", "push-ledger: failed…no rule lets chant push", "push-tag: unchecked…not pushed",
		"webhook: unchecked", "webhook-delivery: unchecked", "ledger-protection: warning…Maintainers", "tag-protection: unchecked", "branch-review: unchecked",
		"declaration: failed: chant.workspace.json", "ci-on-tags: unchecked", "check-names: unchecked", "planners: unchecked", "credentials: unchecked",
	)
}

func TestABranchBeforeItIsMerged(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.branch = "add-chant"
	w.expect("settings: unchecked", `repository: failed: it has no branch "add-chant"`, "other checks: unchecked")
	must(w.repo.Remove("main", w.forge.User("alice"), "chant.workspace.json"))
	must(w.repo.Commit(w.branch, map[string]string{"chant.workspace.json": declaration, ".terraform-version": "1.9.1"}, w.forge.User("alice")))
	w.protect("approval_rules", `[{"approvals_required": 1, "protected_branches": [{"name": "add-*"}]}]`)
	w.expect("planners: failed….terraform-version", "credentials: ok", "branch-review: warning…reach main without a review: no approval rule")
}

func TestTestRefsAreRemovedOrReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.repo.EditWebhooks("alert_status", "disabled")
	// interrupt stops doctor while it waits for the webhook, after the forge has begun to refuse some refs.
	interrupt := func(refuse string) string {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		return must(app.Doctor(ctx, w.config, app.DoctorOptions{Wait: time.Hour, Progress: func(text string) {
			if !strings.HasPrefix(text, "waiting") {
				return
			}
			if refs := w.testRefs(); strings.Count(refs, "\n") != 3 {
				t.Errorf("want a branch, a tag and a lease:\n%s", refs)
			}
			check(t, w.repo.SetPushRules(forgetest.PushRules{Protected: refuse}))
			cancel()
		}})).Text()
	}
	// GitLab deletes a protected tag only through its API.
	if text := interrupt("refs/tags/"); w.testRefs() != "" || strings.Contains(text, "cleanup") {
		t.Fatalf("refs remain:\n%s\n%s", w.testRefs(), text)
	}
	check(t, w.repo.SetPushRules(forgetest.PushRules{}))
	if text := interrupt("refs/chant/"); !strings.Contains(text, "git push origin :refs/chant/lease/doctor-") || strings.Count(w.testRefs(), "\n") != 1 {
		t.Errorf("the remaining lease is not reported:\n%s", text)
	}
}

func TestMissingCredentialsComeAsOneBlock(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.commit(map[string]string{"chant.workspace.json": strings.Replace(declaration, `"envs": [`, `"envs": [{"name": "dev", "gate": "dev", "components": ["dev-*"]}, `, 1)})
	w.config.Credentials = nil
	text := must(app.Doctor(t.Context(), w.config, app.DoctorOptions{Wait: w.wait, Progress: func(string) {}})).Text()
	blocks := regexp.MustCompile(`(?s)\ncredentials:\n.*?\n\n`).FindAllString(text, -1)
	if len(blocks) != 1 || !strings.Contains(text, "block below to "+w.config.File()) {
		t.Fatalf("want one block for %s in\n%s", w.config.File(), text)
	}
	got := pasted.Server(t, pasted.Minimal, blocks[0]).Credentials
	if len(got) != 2 || got[1].Env != "prod" || got[1].Apply.File != filepath.Join(filepath.Dir(w.config.File()), "acme-infra-prod-apply.env") {
		t.Errorf("got %v", got)
	}
}

func TestCloudRoles(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	w.commit(map[string]string{"net/backend.tf": "terraform {\n  backend \"azurerm\" {}\n}"})
	use := func(variables string) {
		entry := &w.config.Credentials[0]
		for name, set := range map[string]*config.CredentialsSet{"plan": &entry.Plan, "apply": &entry.Apply} {
			*set = config.CredentialsSet{AWSRole: name, AzureClient: name, AzureTenant: "t", Command: []string{"printf", variables}}
		}
	}
	use("A=1")
	w.expect("issuer: warning: AWS cannot…no port", "issuer: warning: Azure cannot…needs https", "credentials: warning…ARM_USE_AZUREAD")
	use("ARM_USE_AZUREAD=true\nAWS_ENDPOINT_URL_STS=http://127.0.0.1:1")
	w.expect("issuer: ok: the roles log in at a private STS", "issuer: warning: Azure cannot")
}
