package project

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// weakenings has, for each field that is an approval requirement, an edit of the strict declaration that weakens it.
var weakenings = map[string]func(d *Declaration, prod *Env){
	"Declaration.ReviewRules": func(d *Declaration, _ *Env) { d.ReviewRules = false },
	"Bot.Rules":               func(d *Declaration, _ *Env) { d.Bot.Rules = nil },
	"Identity.Attribution":    func(d *Declaration, _ *Env) { d.Identity.Attribution = "any" },
	"Identity.Gates":          func(d *Declaration, _ *Env) { delete(d.Identity.Gates, "release") },
	"Identity.Signers":        func(d *Declaration, _ *Env) { d.Identity.Signers[0].Key = "other" },
	"Bot.Authors":             func(d *Declaration, _ *Env) { d.Bot.Authors = map[string]string{"a@b": ToolAuthor} },
	"Env.Gate":                func(_ *Declaration, e *Env) { e.Gate = "unsigned" },
	"Env.WaveGate":            func(_ *Declaration, e *Env) { e.WaveGate = "" },
	"Env.RequireReview":       func(d *Declaration, e *Env) { d.ReviewRules, e.RequireReview = false, false },
	"Env.ApproveOnReview":     func(_ *Declaration, e *Env) { e.ApproveOnReview = true },
	"Env.Approvers":           func(_ *Declaration, e *Env) { e.Approvers = []string{"a", "b", "c"} },
	"Env.MinApprovals":        func(_ *Declaration, e *Env) { e.MinApprovals = 1 },
	"Env.MergeApproves":       func(_ *Declaration, e *Env) { e.MergeApproves = true },
	"Env.ApplyOnMerge":        func(_ *Declaration, e *Env) { e.ApplyOnMerge = true },
	"Env.After":               func(d *Declaration, _ *Env) { d.Bot.Envs[1].After = nil },
	"Env.Wait":                func(_ *Declaration, e *Env) { e.Wait = time.Minute },
}

// notRules lists the fields that are not approval requirements, by the reason why not.
var notRules = map[string]string{
	"describes the workspace or its file": "Declaration.Name Declaration.Schema Declaration.MinReader Declaration.ListedProjects Declaration.File " +
		"Declaration.DefaultBranch Declaration.Commit Env.Line Env.DeclaredAt Env.DeclaredIn Identity.SignersFile",
	"says how a pull request is shown":    "Bot.CombinedNote Env.Combined",
	"has only other fields":               "Declaration.Identity Declaration.Bot Bot.Envs Bot.HasDefaults",
	"follows from other fields":           "Env.Rules Env.AlsoApprovers Identity.Named",
	"says what is applied":                "Bot.Components Env.Components Env.Vars",
	"moves states, which needs approvals": "Env.Name Env.Branch",
	"says which commits are green":        "Declaration.Green Bot.Tick Bot.GreenOnMerge Bot.GitLabTagPipelines Bot.GreenTagRetention",
	"says what runs, and where":           "Bot.Plan Env.Execution Env.ByRoot",
	"leaves the apply's gate as it is":    "Env.BlockMerge",
	"comes from the server":               "Env.Central Env.OnServer Declaration.OnServer",
}

func strictDeclaration() *Declaration {
	return &Declaration{
		ReviewRules: true,
		Identity:    &Identity{Attribution: "identified", Gates: map[string]GateRule{"prod": {}, "release": {}}, Signers: []Signer{{Principal: "a", Key: "k"}}},
		Bot: &Bot{Rules: []Rule{{Name: "owners"}}, Envs: []Env{
			{Name: "dev", Gate: "dev"},
			{Name: "staging", Gate: "staging", After: EnvNames{"dev"}},
			{Name: "prod", Gate: "prod", WaveGate: "waves", Approvers: []string{"a", "b"}, MinApprovals: 2, After: EnvNames{"staging"}, Wait: time.Hour},
		}},
	}
}

func prodRules(commit string, edit func(*Declaration, *Env)) RuleSet {
	d := strictDeclaration()
	if edit != nil {
		edit(d, &d.Bot.Envs[2])
	}
	return RuleSet{Commit: commit, Declaration: d, EnvName: "prod", Env: &d.Bot.Envs[2], Rules: d.RulesOf("prod")}
}

func TestEveryFieldOfTheDeclarationIsClassified(t *testing.T) {
	t.Parallel()
	var others []string
	for _, fields := range notRules {
		others = append(others, strings.Fields(fields)...)
	}
	for _, kind := range []reflect.Type{reflect.TypeFor[Declaration](), reflect.TypeFor[Bot](), reflect.TypeFor[Identity](), reflect.TypeFor[Env]()} {
		for field := range kind.Fields() {
			if name := kind.Name() + "." + field.Name; (weakenings[name] != nil) == slices.Contains(others, name) {
				t.Errorf("%s must be in either weakenings or notRules", name)
			}
		}
	}
}

func TestAWeakerRuleHoldsUntilItIsReverted(t *testing.T) {
	t.Parallel()
	for name, weaken := range weakenings {
		strict, weak := prodRules("strict", nil), prodRules("weak", weaken)
		if changes, held := (Rulebook{strict}).Changes(weak); len(changes) == 0 || !slices.Equal(held, []string{"strict"}) {
			t.Errorf("%s: weakening it has the changes %+v, and holds %v", name, changes, held)
		}
		if changes, held := (Rulebook{weak, strict}).Changes(strict); len(changes)+len(held) > 0 {
			t.Errorf("%s: the revert has the changes %+v, and holds %v", name, changes, held)
		}
		old := strict.Declaration.Envs("")[2]
		both, id := weak.Declaration.Envs("")[2].Beside(weak.Declaration.Identity, strict.Declaration)
		both.Rules = old.Rules // a Rulebook, not Beside, keeps the earlier rules
		if lost := LostRules(old, strict.Declaration.Identity, both, id); len(lost) > 0 || both.Wait != old.Wait || both.ApplyOnMerge {
			t.Errorf("%s: beside the old declaration, it lacks %v, waits %s and has applyOnMerge %t", name, lost, both.Wait, both.ApplyOnMerge)
		}
	}
}

func TestAStricterRuleIsNoChangeAndCannotBeUndoneAsARevert(t *testing.T) {
	t.Parallel()
	old := prodRules("old", nil)
	stricter := prodRules("stricter", func(_ *Declaration, e *Env) { e.Approvers, e.Wait = []string{"a"}, 0 })
	if changes, _ := (Rulebook{old}).Changes(stricter); len(changes) != 1 || changes[0].Old.Name != "wait" {
		t.Errorf("changes: %+v", changes)
	}
	if changes, _ := (Rulebook{stricter, old}).Changes(old); len(changes) != 1 || changes[0].Old.Name != "approvers" {
		t.Errorf("adding an approver back has the changes %+v", changes)
	}
}

// withTest adds the environment test, after an edit of the declaration.
func withTest(env Env, edit func(*Declaration, *Env)) (prod, test RuleSet) {
	prod = prodRules("added", edit)
	env.Name, env.Gate = "test", "test"
	d := prod.Declaration
	d.Bot.Envs = append(d.Bot.Envs, env)
	return prod, RuleSet{Commit: "added", Declaration: d, EnvName: "test", Env: &env, Rules: d.RulesOf("test")}
}

func changedRules(changes []RuleChange) (names []string) {
	for _, c := range changes {
		names = append(names, c.Old.Name)
	}
	return names
}

func TestANewEnvironmentHasTheRulesOfTheRepository(t *testing.T) {
	t.Parallel()
	own, alone := Env{MinApprovals: 1, ApplyOnMerge: true, ApproveOnReview: true}, Env{MergeApproves: true}
	for name, tt := range map[string]struct {
		env            Env
		edit           func(*Declaration, *Env)
		inTest, inProd string
	}{
		"its own settings":    {own, nil, "", ""},
		"no second person":    {alone, nil, "approval by merge", "minApprovals of test"},
		"no review rule":      {own, weakenings["Declaration.ReviewRules"], "requireReview", "requireReview"},
		"another key":         {own, weakenings["Identity.Signers"], "signers", "signers"},
		"no shared signature": {own, weakenings["Identity.Gates"], "identity.gates", "identity.gates"},
	} {
		base := prodRules("base", nil)
		prod, test := withTest(tt.env, tt.edit)
		if got := strings.Join(changedRules(base.Changes(prod)), ", "); got != tt.inProd {
			t.Errorf("%s: prod has the changes %q, want %q", name, got, tt.inProd)
		}
		base.EnvName, base.Env = "test", nil
		if got := strings.Join(changedRules(base.Changes(test)), ", "); got != tt.inTest {
			t.Errorf("%s: test has the changes %q, want %q", name, got, tt.inTest)
		}
		both, _ := test.Env.Beside(test.Declaration.Identity, base.Declaration)
		if !both.RequireReview || both.MergeApproves || both.MinApprovals != 1 || both.ApplyOnMerge != tt.env.ApplyOnMerge {
			t.Errorf("%s: beside the base, test is %+v", name, both)
		}
	}
}

func TestRenamingTheOnlyEnvironmentWithoutASecondPersonIsNoChange(t *testing.T) {
	t.Parallel()
	rules := func(declared string) RuleSet {
		return RuleSet{EnvName: "new", Declaration: &Declaration{Bot: &Bot{Envs: []Env{{Name: declared, MergeApproves: true}}}}}
	}
	if changes := rules("old").Changes(rules("new")); len(changes) > 0 {
		t.Errorf("changes: %+v", changes)
	}
}

// onServer returns the rules of prod on a server, with a gate that may need signatures, and some keys.
func onServer(commit string, signed bool, keys ...string) RuleSet {
	return prodRules(commit, func(d *Declaration, _ *Env) {
		d.OnServer = true
		d.Identity = nil
		if signed || len(keys) > 0 {
			d.Identity = &Identity{Gates: map[string]GateRule{}}
		}
		if signed {
			d.Identity.Gates["prod"] = GateRule{}
		}
		for _, key := range keys {
			d.Identity.Signers = append(d.Identity.Signers, Signer{Principal: "a", Key: key})
		}
	})
}

func TestOnAServerNobodyListsAKeyWithoutAnApproval(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		old, now RuleSet
		held     bool
	}{
		"the first key":                            {onServer("old", false), onServer("now", false, "new"), true},
		"the first key, with a signed gate":        {onServer("old", false), onServer("now", true, "new"), true},
		"another key":                              {onServer("old", false, "k"), onServer("now", false, "k", "new"), true},
		"a signed gate without keys":               {onServer("old", false), onServer("now", true), true},
		"the removal of a signed gate's last key":  {onServer("old", true, "k"), onServer("now", true), true},
		"the removal of a key that no gate needs":  {onServer("old", false, "k"), onServer("now", false), false},
		"the first key of a gate that needs a key": {onServer("old", true), onServer("now", true, "new"), false},
	} {
		if _, held := (Rulebook{tt.old}).Changes(tt.now); (len(held) > 0) != tt.held {
			t.Errorf("%s: holds %v", name, held)
		}
		_, id := tt.now.Declaration.Envs("")[2].Beside(tt.now.Declaration.Identity, tt.old.Declaration)
		counts := id != nil && slices.ContainsFunc(id.Signers, func(s Signer) bool { return s.Key == "new" && s.Unusable == "" })
		if tt.held && counts {
			t.Errorf("%s: the key counts before its approval", name)
		}
	}
}
