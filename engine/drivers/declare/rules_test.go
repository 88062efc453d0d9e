package declare_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

func withRules(bot, codeOwners string) (*project.Declaration, error) {
	files := map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {` + bot + `}}`, "CODEOWNERS": codeOwners, ".gitea/CODEOWNERS": codeOwners,
		".github/CODEOWNERS": codeOwners, ".gitlab/CODEOWNERS": codeOwners}
	return declare.LoadDeclaration(func(path string) ([]byte, bool, error) { return []byte(files[path]), files[path] != "", nil })
}

// ruleSet has roots that are written as NAME=DIR.
func ruleSet(t *testing.T, bot, codeOwners string, roots ...string) project.RuleSet {
	t.Helper()
	d, err := withRules(bot, codeOwners)
	if err != nil {
		t.Fatal(err)
	}
	set := project.RuleSet{Rules: d.RulesOf("prod"), Env: &d.Envs("prod")[0], Members: map[string]project.Location{}}
	for _, root := range roots {
		name, dir, _ := strings.Cut(root, "=")
		set.Members[name] = project.Location{Dir: dir}
	}
	return set
}

func ownersOf(rules []project.Rule, root string) (all string) {
	for _, r := range rules {
		if r.Selects(root) {
			all += fmt.Sprint(r.MinApprovals, r.Approvers)
		}
	}
	return all
}

func TestInvalidRules(t *testing.T) {
	t.Parallel()
	for bot, want := range map[string]string{
		`"owners": [{"name": "a"}]`:                                                  "asks for nothing",
		`"owners": [{"name": "a", "minApprovals": 0}]`:                               "owners[0].minApprovals",
		`"owners": [{"name": "a", "minApprovals": 2, "approvers": ["github:x"]}]`:    "more than the 1",
		`"owners": [{"name": "a", "minApprovals": 2, "actions": ["remove"]}]`:        "destroy",
		`"owners": [{"name": "a", "minApprovals": 2, "envs": ["prd"]}]`:              "name an environment",
		`"owners": [{"name": "a", "minApprovals": 2, "roots": []}]`:                  "owners[0].roots",
		`"owners": [{"name": "a", "codeowners": "OWNERS"}]`:                          "OWNERS does not exist",
		`"owners": [{"name": "a", "codeowners": ".gitea/CODEOWNERS"}]`:               "CODEOWNERS:1",
		`"policies": [{"name": "a"}]`:                                                "exactly one",
		`"policies": [{"name": "a", "policy": ["../p"]}]`:                            "stay inside",
		`"policies": [{"name": "a", "command": "x", "timeout": "soon"}]`:             "not a duration",
		`"policies": [{"name": "a", "command": "x"}, {"name": "a", "command": "y"}]`: "two rules",
		`"envs": [{"name": "dev", "minApprovals": 0, "requireReview": true}]`:        "cannot be combined",
	} {
		if _, err := withRules(bot, "( @x"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", bot, err, want)
		}
	}
}

func TestCodeOwners(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"", "* @all\r\n/infra/db/ @Org/DBA # databases\r\n", "1 [@org/dba]"},
		{"", "* @all\r/infra/db/ @dba\r", "1 [@dba]"},
		{"", "\xff\xfe*\x00 \x00@\x00a\x00\r\x00\n\x00", "1 [@a]"},
		{"", "\xfe\xff\x00*\x00 \x00@\x00a", "1 [@a]"},
		{".gitea/", "other/.*|infra/.* @a\ninfra/d/?b/.* @b\n(?i)INFRA/.* @c\n^infra/db/main.tf @d", "1 [@a]1 [@b]1 [@c]1 [@d]"},
		{"", "db/ @dba\n*.tf @all", "1 [@all]"},
		{"", "* @all\ndb @dba", "1 [@dba]"},
		{"", "* @all\n/db @dba\ninfra/* @top\ninfra/d @d", "1 [@all]"},
		{"", "* @eng @dba @Eng", "1 [@dba @eng]"},
		{"", "[Data] @eng @eng\n/infra/", "1 [@eng]"},
		{"", "**/db/** @dba", "1 [@dba]"},
		{"", "* @all\n/infra/db", ""},
		{"", "* @all\n[Data team][2] @a @b\n/infra/\n^[Docs]\n* @writer", "1 [@all]2 [@a @b]"},
		{"", "!/infra/db/\n* @all", ""},
		{".gitea/", "infra/db/.* @dba\n.*\\\\.tf @all\n!infra/.* @other", "1 [@dba]1 [@all]"},
		{".gitea/", "infra/.* @a @b\n.* @b @a", "1 [@a @b]"},
		{".gitea/", "Infra/DB/.* @dba\n!INFRA/.* @other", "1 [@dba]1 [@other]"},
		{"", "* @all\n/Infra/DB/ @dba", "1 [@all]1 [@dba]"},
		{"", "* @all\n/Infra/", "1 [@all]"},
		{".gitlab/", "* @all\n!/Infra/", "1 [@all]"},
		{".gitea/", "/infra/(?!app/).* @dba\n(?!infra/db/).* @other", "1 [@dba]"},
		{".github/", "* @all\ndb/*.tf @dba\n!/infra/", "1 [@all]"},
		{".gitlab/", "* @all\ndb/*.tf @dba", "1 [@dba]"},
		{"", "* @all\ndb/*.tf @dba\n[Other]", "1 [@dba]"},
		{".gitlab/", "^[Data]\n/infra/ @dba\n[data][2]\n/docs/ @writer", "2 [@dba]"},
		{".gitlab/", "[Data]\n/docs/ @writer\n^[data]\n/infra/ @dba", "1 [@dba]"},
		{"", "/infra/\u200bdb/\u00a0@dba", "1 [@dba]"},
	} {
		set := ruleSet(t, `"owners": [{"name": "c", "codeowners": "`+c[0]+`CODEOWNERS"}]`, c[1], "db=infra/db")
		if got := ownersOf(project.Rulebook{set}.For(set), "db"); got != c[2] {
			t.Errorf("%q: got %q, want %q", c[1], got, c[2])
		}
	}
}

func TestAChangeCannotEscapeItsOwners(t *testing.T) {
	t.Parallel()
	const rule, file = `"owners": [{"name": "c", "codeowners": "CODEOWNERS"}]`, "/data/ @dba\n"
	book := project.Rulebook{ruleSet(t, rule, file, "db=data/db", "app=app")}
	for name, c := range map[string]struct {
		later   project.RuleSet
		owned   string
		changes int
	}{
		"another team's line": {ruleSet(t, rule, file+"/app/ @dev", "db=data/db", "app=app"), "db", 0},
		"a new root":          {ruleSet(t, rule, file, "db=data/db", "app=app", "logs=data/logs"), "logs", 0},
		"an overriding line":  {ruleSet(t, rule, file+"* @dev", "db=data/db", "app=app"), "db", 1},
		"no rule":             {ruleSet(t, "", "", "db=data/db", "app=app"), "db", 1},
		"a moved root":        {ruleSet(t, rule, file, "db=db", "app=app"), "db", 1},
		"a renamed root":      {ruleSet(t, rule, file, "mine=mine", "app=app"), "mine", 1},
	} {
		changes, held := book.Changes(c.later)
		rules := book.For(c.later)
		if len(changes) != c.changes || len(held) != c.changes || ownersOf(rules, c.owned) != "1 [@dba]" || ownersOf(rules, "app") != "" {
			t.Errorf("%s: changes %+v, rules %+v", name, changes, rules)
		}
	}
}

func TestARootsOwnersOwnItsCommands(t *testing.T) {
	t.Parallel()
	const rule = `"owners": [{"name": "data", "roots": ["db"], "approvers": ["github:dba"]}]`
	without, with := ruleSet(t, rule, "", "db=db"), ruleSet(t, rule, "", "db=db")
	with.Members["db-verify"] = project.Location{Dir: "db", Roots: "db"}
	if added, removed := ownersOf(project.Rulebook{without}.For(with), "db-verify"), with.Changes(without); added != "1 [github:dba]" || len(removed) != 1 {
		t.Errorf("adding it asks %q, and removing it %+v", added, removed)
	}
}

func TestConftestSettings(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string]string{
		`data = ["lists", "./lists/"]`:            "[a conftest.toml lists] [] ",
		`policy = ["a", "b", "lib"]`:              "[a conftest.toml lib] [--policy=lib] ",
		`update = "oci://example.test/policies"`:  "conftest.toml: update downloads policies",
		`data = "../tree/lists"`:                  `conftest.toml: data: "../tree/lists" is not allowed`,
		`data = "."`:                              `conftest.toml: data: "." is not allowed`,
		"\ufeffdata = \"lists\"\r\nquiet = yes\n": "conftest.toml: toml: ",
	} {
		files := map[string]string{
			"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"policies": [{"name": "a", "policy": ["a"]}, {"name": "b", "policy": ["b"]}]}}`,
			"conftest.toml":        settings,
		}
		d, err := declare.LoadDeclaration(func(path string) ([]byte, bool, error) { return []byte(files[path]), files[path] != "", nil })
		if err != nil {
			t.Fatal(err)
		}
		c := d.Bot.Rules[0].Check
		if got := fmt.Sprint(c.Paths(), c.Conftest.Args, " ", c.Conftest.Problem); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", settings, got, want)
		}
	}
}

func TestFileOwners(t *testing.T) {
	t.Parallel()
	set := ruleSet(t, `"owners": [{"name": "c", "codeowners": "CODEOWNERS", "roots": ["db"]}]`, "* @all\n/db/ @dba\n*.tfvars @ops\n/free/", "db=db", "app=app")
	rules := project.Rulebook{set}.For(set)
	for files, want := range map[string]string{
		"db/main.tf free/main.tf":          "",
		"db/a.tfvars db/b.tfvars":          "1 [@ops]",
		"db/a.tfvars modules/disk/main.tf": "1 [@ops]1 [@all]",
	} {
		if got := ownersOf(project.FileOwners(rules, "db", strings.Fields(files)), "db"); got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
	if got := project.FileOwners(rules, "app", []string{"app/a.tfvars"}); len(got) > 0 {
		t.Errorf("a root that the rule does not select has %v", got)
	}
}

func TestChangingTheOwnersOfInputs(t *testing.T) {
	t.Parallel()
	const rule = `"owners": [{"name": "c", "codeowners": "CODEOWNERS"}]`
	set := ruleSet(t, rule, "/db/ @dba\n*.tfvars @ops\n/docs/ @writer", "db=db")
	set.Inputs = map[string][]string{"db": {"db/a.tfvars", "db/b.tfvars", "db/main.tf"}}
	for file, want := range map[string]string{
		"/db/ @dba\n/db/*.tfvars @ops":           "",
		"/db/ @dba\n*.tfvars @ops\n/mod/ @sec":   "",
		"/db/ @dba":                              "c of *.tfvars [@ops]",
		"/db/ @dba\n*.tfvars @ops\nb.tfvars @me": "c of *.tfvars [@ops]",
		"/db/ @me\n*.tfvars @ops":                "c of db [@dba]",
	} {
		got := ""
		for _, c := range set.Changes(ruleSet(t, rule, file, "db=db")) {
			got += fmt.Sprint(c.Old.Name, " ", c.Old.Approvers)
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestRevertingAnUnapprovedEditOfCodeOwners(t *testing.T) {
	t.Parallel()
	const start = "* @eng\n/db/ @dba\n"
	const approved = start + "/modules/ @plat\n"
	set := func(file string) project.RuleSet {
		s := ruleSet(t, `"owners": [{"name": "c", "codeowners": "CODEOWNERS"}]`, file, "db=db")
		s.Inputs = map[string][]string{"db": {"db/main.tf", "modules/m/main.tf", "prod.tfvars"}}
		return s
	}
	for name, c := range map[string]struct{ unapproved, later, want string }{
		"a deleted line":         {start, approved, ""},
		"all lines but one":      {"* @eng", approved, ""},
		"another name":           {start + "/modules/ @typo", approved, ""},
		"another pattern":        {start + "/module/ @plat", approved, ""},
		"an overriding line":     {approved + "/modules/m/ @me", approved, ""},
		"other owners":           {start, start + "/modules/ @me", "[@eng][@plat]"},
		"a revert and an edit":   {start, approved + "*.tfvars @me", "[@eng]"},
		"a section added beside": {start + "[Audit]\n/modules/ @sec", approved, "[@sec]"},
	} {
		changes, held := project.Rulebook{set(c.unapproved), set(approved)}.Changes(set(c.later))
		got := ""
		for _, change := range changes {
			got += fmt.Sprint(change.Old.Approvers)
		}
		if got != c.want || (len(held) == 0) != (c.want == "") {
			t.Errorf("%s: asks %q and holds %d sets, want %q", name, got, len(held), c.want)
		}
	}
}

func TestUnusableCodeOwnersLines(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"", "# a\u00a0comment\n/db/\u00a0@dba", "CODEOWNERS:2: has the invisible character U+00A0"},
		{"", "/db/ @a, @b", `CODEOWNERS:1: nobody can approve as "@a,"`},
		{"", "/my db/ @dba", `CODEOWNERS:1: nobody can approve as "db/"`},
		{"", "@dba /db/", `CODEOWNERS:1: "@dba" is read as a path`},
		{"", "./db/ @dba", `CODEOWNERS:1: "./db/" is read as a literal path`},
		{".github/", "* @all\n!/db/", "CODEOWNERS:2: GitHub has no exclusions"},
		{".gitea/", "db/ @dba", `CODEOWNERS:1: the regular expression "db/" matches no file`},
		{".gitea/", "db/.*", `CODEOWNERS:1: "db/.*" has no owner`},
	} {
		d, err := withRules(`"owners": [{"name": "c", "codeowners": "`+c[0]+`CODEOWNERS"}]`, c[1])
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(declare.RuleWarnings(t.TempDir(), &project.Workspace{Declaration: d}), "\n"); !strings.Contains(got, c[2]) {
			t.Errorf("%q: got %q, want %q", c[1], got, c[2])
		}
	}
}

// Such a file would otherwise name no owner, and so require none.
func TestCodeOwnersInUTF16NeedsAByteOrderMark(t *testing.T) {
	t.Parallel()
	_, err := withRules(`"owners": [{"name": "c", "codeowners": "CODEOWNERS"}]`, "*\x00 \x00@\x00a\x00")
	if err == nil || !strings.Contains(err.Error(), "CODEOWNERS: is not UTF-8") {
		t.Errorf("got %v", err)
	}
}

func TestRulesIgnoreCase(t *testing.T) {
	t.Parallel()
	const rule = `"envs": [{"name": "prod"}], "owners": [{"name": "o", "envs": ["PROD"], "roots": ["Prod-*"], "types": ["AWS_DB_*"], "approvers": ["github:dba"]}]`
	set := ruleSet(t, rule, "", "prod-db=db")
	rules := project.Rulebook{set}.For(set)
	if len(rules) != 1 || !rules[0].Selects("prod-db") || rules[0].Selects("dev-db") || !rules[0].SelectsChange("aws_db_instance", "update") {
		t.Errorf("got %+v", rules)
	}
	if project.MatchName("Prod-*", "prod-db") {
		t.Error("a selector that grants ignores case")
	}
	twins := ruleSet(t, `"owners": [{"name": "c", "codeowners": "CODEOWNERS"}]`, "/a/ @a\n/b/ @b", "app=a", "App=b")
	if got := ownersOf(project.Rulebook{twins}.For(twins), "app"); got != "1 [@a]" {
		t.Errorf("app has the owners %s", got)
	}
}

func TestEachLineOfGiteasCodeOwnersGuardsItself(t *testing.T) {
	t.Parallel()
	const rule, platform, dba = `"owners": [{"name": "c", "codeowners": ".gitea/CODEOWNERS"}]`, "live/.* @platform\n", "live/db/.* @dba\n"
	set := ruleSet(t, rule, platform+dba, "db=live/db")
	for file, want := range map[string]string{
		dba + platform:                 "",
		".* @sec\n" + platform + dba:   "",
		platform:                       "[@dba] removed",
		dba:                            "[@platform] removed",
		platform + "live/db/.* @other": "[@dba] [@other]",
	} {
		got := ""
		for _, c := range set.Changes(ruleSet(t, rule, file, "db=live/db")) {
			if c.New == nil {
				got += fmt.Sprint(c.Old.Approvers, " removed")
			} else {
				got += fmt.Sprint(c.Old.Approvers, c.New.Approvers)
			}
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}
