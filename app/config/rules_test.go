package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
)

const (
	withForge = "externalUrl: https://chant.example.com\nrepositories: [acme/*]\ngithub: {token: x, webhookSecrets: [abc]}\n"
	aliceKey  = "github:alice ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl\n"
)

func ruleWith(fields string) string {
	return withForge + "rules: [{name: floor, contact: platform, " + fields + "}]\n"
}

func TestAWrongRuleNamesItsField(t *testing.T) {
	t.Parallel()
	signers := write(t, "signers", aliceKey)
	policy := filepath.Dir(write(t, "a.rego", "package main"))
	const entry = "\n- {repository: acme/infra, env: "
	for text, want := range map[string]string{
		ruleWith(""):                 "rules[0]: it requires nothing",
		ruleWith("minApprovals: -1"): "rules[0].minApprovals: want at least 1",
		ruleWith("minApproval: 2"):   `unknown key "minApproval"; known here: name, contact`,
		withForge + "rules:\n- name: a\n  contact: #platform\n  minApprovals: 2\n":                                                          "rules[0].contact: say whom to ask",
		ruleWith("minApprovals: 2}, {name: floor, contact: x, blockMerge: true"):                                                            `rules[1].name: two rules are named "floor"`,
		ruleWith("minApprovals: 2, repositories: [other/*]"):                                                                                `rules[0].repositories: "other/*" is not among repositories`,
		ruleWith("minApprovals: 2, repositories: ['https://github.com/acme/infra']"):                                                        `write "acme/infra"`,
		ruleWith("minApprovals: 2, envs: ['prod, dev']"):                                                                                    "rules[0].envs",
		ruleWith("minApprovals: 2") + "terraform: none\n":                                                                                   "the server cannot enforce a rule",
		ruleWith("approvalFrom: ['@acme/security']"):                                                                                        `rules[0].approvalFrom: write "@acme/security" as github:login or github:@org/team`,
		ruleWith("requireReview: true, authors: {a@b: alice}"):                                                                              `rules[0].authors: write "alice" as github:login or tool`,
		ruleWith("requireSignatures: true"):                                                                                                 "rules[0].signers: requireSignatures needs",
		ruleWith("requireSignatures: true, signers: keys"):                                                                                  "rules[0].signers: want an absolute path",
		ruleWith("requireSignatures: true, signers: " + write(t, "s", "alice key")):                                                         "s:1: is not a principal followed by an SSH public key",
		ruleWith("requireSignatures: true, signers: " + write(t, "s", aliceKey[7:])):                                                        `"alice" is not an account`,
		ruleWith("requireSignatures: true, minApprovals: 2, signers: " + signers):                                                           "has the keys of 1 people, and 2 must sign",
		ruleWith("minApprovals: 2, policy: {waivedBy: ['github:alice']}"):                                                                   "rules[0].policy.dir: name the folder",
		ruleWith("policy: {dir: /missing}"):                                                                                                 "rules[0].policy.dir: open /missing",
		ruleWith("policy: {dir: " + t.TempDir() + "}"):                                                                                      "has no .rego file",
		ruleWith("policy: {input: json, dir: " + policy + "}"):                                                                              "rules[0].policy.input: want terraform or change-set",
		ruleWith("policy: {dir: "+policy+"}") + "writablePaths: [" + policy + "]\n":                                                         "overlaps writablePaths",
		ruleWith("minApprovals: 2, envs: [prod]") + "credentials:" + entry + "prod, apply: {file: /a}}" + entry + "dev, apply: {file: /a}}": "credentials[1].apply: acme/infra in dev gets the credentials that credentials[0] grants under the rule floor",
	} {
		if _, err := load(t, text, nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", text, err, want)
		}
	}
}

func TestARuleFollowsARenamedRepository(t *testing.T) {
	t.Parallel()
	c, err := load(t, ruleWith("minApprovals: 2, repositories: [acme/infra, acme/prod-*]"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	named := func(name string) engine.Repo {
		repo, _ := c.Named(name)
		return repo
	}
	if !c.Names(named("acme/infra")) {
		t.Error("the server would not remember which repository had the name")
	}
	if len(c.RulesOf(named("acme/renamed"), named("acme/infra"))) != 1 || len(c.RulesOf(named("acme/Prod-eu"))) != 1 || len(c.RulesOf(named("acme/other"))) != 0 {
		t.Error("the rule selects other repositories")
	}
}

func TestAPolicyIsReadFromAKubernetesVolume(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	hashOf := func(text string) string {
		data := filepath.Join(dir, "..data")
		_ = os.Mkdir(data, 0o700)                                     // exists on the second call
		_ = os.Symlink("..data/a.rego", filepath.Join(dir, "a.rego")) // likewise
		if err := os.WriteFile(filepath.Join(data, "a.rego"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := load(t, ruleWith("policy: {dir: "+dir+"}"), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		rule := c.RulesOf()[0]
		if len(rule.Files) != 1 || string(rule.Files["a.rego"]) != strings.TrimPrefix(text, "\ufeff") {
			t.Errorf("it has the files %q", rule.Files)
		}
		return rule.Policy
	}
	if hashOf("package main") == hashOf("\ufeffpackage other") {
		t.Error("an edit would not plan pull requests again")
	}
}
