//go:build e2e || soak

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/report"
)

const ruleOfRoots = `{"match": "roots/{name}"}`

func configWith(fields string) string { return `{"terraform": {"compose": "off", ` + fields + `}}` }

// write commits files to a pull request, which it opens if needed. An empty text deletes the file.
func (e *estate) write(number int, namesAndTexts ...string) {
	e.edit(number, "README.md", "text", "text")
	files, p := map[string][]byte{}, e.forge.pulls[number]
	for i := 0; i < len(namesAndTexts); i += 2 {
		files[namesAndTexts[i]] = append([]byte(nil), namesAndTexts[i+1]...)
	}
	p.Head = gittest.Write(e.t, e.remote, gittest.Commit{Branch: fmt.Sprint("pr", number), From: p.Head, Files: files})
}

// rootWith is the code of a root that has one value and a state of its own.
func rootWith(value string, number int) string {
	return fmt.Sprintf("terraform {\n  backend \"gcs\" { bucket = %q }\n}\nresource a b {}\n# %[1]s = %d\n", value, number)
}

// newRuledEstate has applied the roots app, b and c, which a rule declares.
func newRuledEstate(t *testing.T) *estate {
	t.Helper()
	e := newEstate(t, "b", "c")
	e.write(100, configFile, configWith(`"rules": [`+ruleOfRoots+`]`), "app.component.json", "", "b.component.json", "", "c.component.json", "",
		rootB, rootWith("b", 1), rootC, rootWith("c", 1))
	e.approveAndMerge(100)
	e.has(0, "1,1,")
	return e
}

func (e *estate) refused(number int, want string) {
	e.t.Helper()
	r := e.plan(number).Report
	problems := r.Message
	for _, m := range r.Members {
		problems += m.Error
	}
	if e.contains(problems, want); r.Status != report.PlanFailed {
		e.t.Fatalf("the plan is %s", r.Status)
	}
}

func noStateChanges(e *estate, number int) {
	e.t.Helper()
	if r := e.plan(number).Report; r.Status != report.Planned || len(r.StateChanges) > 0 {
		e.t.Errorf("%s %s %q", r.Status, r.Message, r.StateChanges)
	}
}

func (e *estate) deleteRoot(number int, name string) {
	e.write(number, "roots/"+name+"/main.tf", "", "roots/"+name+"/text.tf", "")
}

var ruleHistories = map[string]func(*estate){
	"overlapping pull requests each add a root": inSoak(func(e *estate) {
		e.write(1, "roots/n/main.tf", rootWith("n", 1))
		e.write(2, "roots/m/main.tf", rootWith("m", 2))
		e.check(e.approvePull("alice", 1))
		e.check(e.approvePull("alice", 2))
		e.merge(2)
		e.merge(1)
		if e.has(0, "1,1,1"); e.planner.state["m"] != "2" {
			e.t.Errorf("the state is %v", e.planner.state)
		}
	}),
	"removed roots go last, in reverse order": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/app", "name": "app", "order": 2}, {"match": "roots/c", "name": "c", "order": 1}, `+ruleOfRoots+`]`))
		e.merge(1)
		e.has(0, "1,1,")
		e.deleteRoot(2, "b")
		e.deleteRoot(2, "c")
		e.edit(2, estateTF, "x = 1", "x = 2")
		e.approveAndMerge(2)
		e.contains(fmt.Sprint(e.apply("211").State.Waves), "[[app] [c] [b]]")
	}),
	"a new root needs an approval": func(e *estate) {
		e.write(1, "roots/n/main.tf", rootWith("n", 1))
		e.merge(1)
		e.has(3, "1,1,")
	},
	"a deleted directory is destroyed once that is approved": func(e *estate) {
		e.deleteRoot(1, "b")
		e.contains(e.stateChanges(1), "root b is removed, so this plan destroys")
		e.merge(1)
		e.open(e.has(3, "1,1,"))
		e.has(0, ",1,")
	},
	"a moved directory keeps its state": func(e *estate) {
		e.deleteRoot(1, "b")
		e.write(1, "roots/bee/main.tf", rootWith("b", 1))
		e.approveAndMerge(1)
		e.has(0, "1,1,")
	},
	"an exclusion destroys nothing, even after the files go": func(e *estate) {
		e.write(1, configFile, configWith(`"exclude": ["roots/b"], "rules": [`+ruleOfRoots+`]`))
		e.contains(e.stateChanges(1), "root b was dropped by an edit of the rules")
		e.merge(1)
		e.deleteRoot(2, "b")
		e.merge(2)
		e.has(0, "1,1,")
	},
	"a narrower rule fails its plan, and destroys nothing if it is merged": func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/app", "name": "app"}, {"match": "roots/c", "name": "c"}]`))
		e.refused(1, "no root is declared for roots/b")
		e.merge(1)
		e.has(0, "1,1,")
	},
	"deleting every rule destroys nothing": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"roots": {}`))
		e.merge(1)
		e.has(0, "1,1,")
	}),
	"an earlier edit of the rule does not prevent a removal": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/{app}"}]`))
		e.deleteRoot(2, "b")
		e.merge(1)
		e.approveAndMerge(2)
		e.has(0, ",1,")
	}),
	"an item that leaves a file is destroyed, even with an edit of its rule": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"each": {"r": {"file": "roots.json"}}, "dir": "roots/{r}"}]`), "roots.json", `["app", "b", "c"]`)
		e.merge(1)
		e.write(2, "roots.json", `["app", "c"]`, configFile, configWith(`"rules": [{"each": {"root": {"file": "roots.json"}}, "dir": "roots/{root}"}]`))
		e.approveAndMerge(2)
		e.has(0, ",1,")
	}),
	"a directory that moves out of the rules is not destroyed": inSoak(func(e *estate) {
		e.deleteRoot(1, "b")
		e.write(1, "manual/b/main.tf", rootWith("b", 1), configFile, configWith(`"exclude": ["manual"], "rules": [`+ruleOfRoots+`]`))
		e.contains(e.stateChanges(1), "root b has moved with its state to manual/b")
		e.merge(1)
		e.has(0, "1,1,")
	}),
	"the apply fails until an approved root that an overlapping edit left out is declared": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/{name}/text.tf"}]`))
		e.write(2, "roots/n/main.tf", rootWith("n", 1))
		e.check(e.approvePull("alice", 2))
		e.merge(1)
		e.merge(2)
		e.contains(e.has(1, "1,1,").Report.Message, "no root is declared for roots/n")
		e.has(1, "1,1,")
		e.write(3, configFile, configWith(`"rules": [`+ruleOfRoots+`]`))
		e.approveAndMerge(3)
		e.has(0, "1,1,1")
	}),
	"an exclude block that only run --all obeys fails the plan": func(e *estate) {
		const unit, exclude = "roots/b/terragrunt.hcl", "exclude {\nif = true\nactions = [\"all\"]\n}\n"
		e.write(1, unit, exclude, rootB, rootWith("b", 2))
		e.refused(1, "set no_run = true")
		e.merge(1)
		e.has(1, "1,1,")
		e.deleteRoot(2, "b")
		e.write(2, unit, "")
		e.approveAndMerge(2)
		e.has(0, ",1,")
	},
	"a var file that no root passes is named": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/b/{w}.tfvars", "name": "b"}]`), "roots/b/eu.tfvars", "v = 1")
		e.deleteRoot(1, "c")
		e.contains(fmt.Sprint(e.plan(1).Report.Warnings), "no root passes roots/b/eu.tfvars")
	}),
	"a root that no rule matches fails the plan until it is excluded": func(e *estate) {
		e.write(1, "lab/n/main.tf", rootWith("n", 1), "lab/module/main.tf", "resource a b {}")
		e.refused(1, "no root is declared for lab/n, where")
		e.write(1, configFile, configWith(`"exclude": ["lab"], "rules": [`+ruleOfRoots+`]`))
		if r := e.plan(1).Report; r.Status != report.Nothing || len(r.Warnings) > 0 {
			e.t.Errorf("%s %s %q", r.Status, r.Message, r.Warnings)
		}
	},
	"a backend is found in a directory that the base has moved": inSoak(func(e *estate) {
		e.write(1, "lab/n/main.tf", "resource a b {}\n"+strings.Repeat("# text\n", 20))
		e.merge(1)
		e.edit(2, "lab/n/main.tf", "resource a b {}", rootWith("n", 1))
		e.write(3, "lab/n/main.tf", "", "lab/m/main.tf", "resource a b {}\n"+strings.Repeat("# text\n", 20))
		e.merge(3)
		e.refused(2, "no root is declared for lab/m, where")
	}),
	"two pull requests give two roots one state": inSoak(func(e *estate) {
		e.write(1, "roots/n/main.tf", rootWith("n", 1))
		e.write(2, "roots/twin/main.tf", rootWith("n", 1))
		e.approveAndMerge(1)
		e.has(0, "1,1,1")
		e.merge(2)
		e.write(3, "roots/n/main.tf", rootWith("n", 2))
		e.refused(3, "twin and n share one state")
		e.write(3, "roots/twin/main.tf", "")
		e.approveAndMerge(3)
		e.has(0, "1,1,2")
	}),
	"variables are part of what is approved": func(e *estate) {
		for number, setting := range map[int]string{1: `"vars": {"v": 1}`, 2: `"envVars": {"V": "1"}`} {
			e.write(number, configFile, configWith(`"rules": [{"match": "roots/b", "name": "b", `+setting+`}, `+ruleOfRoots+`]`))
			before := e.plan(number).Set.Sources
			e.edit(number, configFile, "1", "2")
			if after := e.plan(number).Set.Sources; len(after) != 1 || after["b"] == before["b"] {
				e.t.Errorf("%s: the sources are %v and %v", setting, before, after)
			}
		}
	},
	"a guessed state that is empty does not apply until it is confirmed": func(e *estate) {
		e.write(1, "old/n/main.tf", rootWith("n", 1))
		e.merge(1)
		e.write(2, configFile, configWith(`"rules": [{"match": "old/{name}", "guess": ["workspace"]}, `+ruleOfRoots+`]`))
		e.refused(2, "root n is older than its declaration")
		if adopted := e.plan(2).Report.Adopted; len(adopted) != 1 || *adopted[0].Resources != 0 || adopted[0].Problem == "" {
			e.t.Errorf("adopted: %+v", adopted)
		}
		e.merge(2)
		e.has(1, "1,1,")
		e.write(3, "old/n/main.tf", "", "old/renamed/main.tf", rootWith("n", 1))
		e.refused(3, "root renamed is older than its declaration")
		e.edit(3, configFile, `"workspace"`, `"env"`)
		e.approveAndMerge(3)
		e.has(0, "1,1,1")

		e.edit(4, configFile, `"env"`, `"workspace"`) // an apply has confirmed the state's location
		e.write(4, "old/renamed/main.tf", rootWith("other", 1))
		e.contains(e.stateChanges(4), "changes location")
	},
	"a root that becomes a module is not destroyed": inSoak(func(e *estate) {
		e.write(1, "roots/c/b.tf", `module "b" { source = "../b" }`)
		noStateChanges(e, 1)
		e.approveAndMerge(1)
		e.has(0, "1,1,")
		e.write(2, rootB, "resource a b {}\n# b = 1\n")
		e.contains(e.stateChanges(2), "root b has no backend and roots/c uses it as a module, so its resources and its state stay")
		e.approveAndMerge(2)
		e.has(0, "1,1,")
	}),
	"an older root is named while its state is empty": inSoak(func(e *estate) {
		const older = "root n is older than its declaration"
		e.write(1, "old/n/main.tf", rootWith("n", 1), "old/m/README.md", "text")
		e.merge(1)
		e.write(2, configFile, configWith(`"rules": [{"match": "old/{name}"}, `+ruleOfRoots+`]`), "old/m/main.tf", rootWith("m", 1))
		e.contains(e.stateChanges(2), older)
		e.approveAndMerge(2)
		e.write(3, "old/n/main.tf", rootWith("n", 2), "old/m/main.tf", rootWith("m", 2))
		e.contains(e.stateChanges(3), older)
		e.edit(3, configFile, "old/{name}", "old/{app}")
		e.contains(e.stateChanges(3), older)
		e.has(0, "1,1,1")
		noStateChanges(e, 3)
	}),
	"a new item or var file of an older directory is a new root": inSoak(func(e *estate) {
		e.write(1, "old/main.tf", rootWith("n", 1))
		e.merge(1)
		e.write(2, configFile, configWith(`"rules": [{"dir": "old", "each": {"w": {"file": "w.json"}}, "workspace": "{w}"}, `+ruleOfRoots+`]`), "w.json", `["eu"]`)
		e.merge(2)
		e.write(3, "w.json", `["eu", "us"]`)
		noStateChanges(e, 3)
		e.write(4, "old/qa.tfvars", "v = 1")
		e.edit(4, configFile, `"rules"`, `"plainRoots": true, "roots": {"qa": {"dir": "old", "workspace": "qa", "varFiles": ["qa.tfvars"]}}, "rules"`)
		noStateChanges(e, 4)
	}),
	"a guess stops neither a root with resources nor a newer one": inSoak(func(e *estate) {
		e.write(1, configFile, configWith(`"rules": [{"match": "roots/{name}", "guess": ["workspace"]}]`), rootB, rootWith("b", 2))
		e.approveAndMerge(1)
		e.write(2, "roots/n/main.tf", rootWith("n", 1))
		e.approveAndMerge(2)
		e.has(0, "2,1,1")
	}),
}

func TestRootRules(t *testing.T) {
	t.Parallel()
	for name, play := range ofLevel(ruleHistories) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play(newRuledEstate(t))
		})
	}
}

func TestRulesThatMissAnExplicitRootDoNotDestroyIt(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	e.write(1, configFile, configWith(`"rules": [{"match": "roots/{name}", "exclude": ["roots/b"]}]`), "b.component.json", "")
	e.merge(1)
	e.has(0, "1,1,")
}

func TestWithoutRulesAnUndeclaredRootIsAWarning(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	e.write(1, "lab/main.tf", rootWith("n", 1))
	if r := e.plan(1).Report; r.Status != report.Nothing || !strings.Contains(fmt.Sprint(r.Warnings), "no root is declared for lab") {
		t.Errorf("%s %q", r.Status, r.Warnings)
	}
}
