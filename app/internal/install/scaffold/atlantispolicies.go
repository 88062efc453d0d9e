package scaffold

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// policyEntry is an item of x-bot.policies.
type policyEntry struct {
	Name         string   `json:"name"`
	Policy       []string `json:"policy"`
	Args         []string `json:"args,omitempty"`
	Files        []string `json:"files,omitempty"`
	Roots        []string `json:"roots,omitempty"`
	Owners       []string `json:"owners,omitempty"`
	MinApprovals int      `json:"minApprovals,omitempty"`
}

// policyImporter turns the policy sets of an Atlantis server into x-bot.policies.
type policyImporter struct {
	checkout *checkout
	existing *existing
	result   *findings
	// serverFile is the path of the server's repos.yaml, which has the sets.
	serverFile string

	used  bool          // a project or a workflow asks for policies
	steps []policyEntry // what each policy_check step adds to every set
}

// newPolicies returns the encoded entries for the policy sets that are not declared yet.
func (pi *policyImporter) newPolicies() (entries []string, err error) {
	server, err := pi.readServerFile()
	if err != nil {
		return nil, err
	}
	top, declared := server.Get("policies"), []project.Rule(nil)
	if w := pi.existing.workspace; w != nil && w.Declaration.Bot != nil {
		declared = w.Declaration.Bot.Rules
	}
	sets := looseyaml.List(top.Get("policy_sets"))
	if len(sets) == 0 && (pi.serverFile != "" || pi.used && len(declared) == 0) {
		pi.result.lose("policies", "no policy_sets were found; name the server's repos.yaml with --atlantis-repos")
	}
	if len(sets) == 0 {
		return nil, nil
	}
	common := pi.commonPolicy(server)
	for _, set := range sets {
		e := pi.importPolicy(top, set, common)
		if e.Name != "" && !slices.ContainsFunc(declared, func(r project.Rule) bool { return r.Name == e.Name }) {
			entries = append(entries, encode(e))
			pi.result.warn("policies", "Install conftest for these policies, and check their owners. See docs/guides/policies.md.", e.Name)
		}
	}
	return entries, nil
}

func (pi *policyImporter) readServerFile() (*project.Node, error) {
	file := pi.serverFile
	if file == "" && !pi.checkout.has("repos.yaml") {
		return nil, nil
	}
	dir, name := pi.checkout.fsys, "repos.yaml"
	if file != "" {
		dir = declare.SmallFiles(os.DirFS(filepath.Dir(file)))
		name = filepath.Base(file)
	}
	data, err := fs.ReadFile(dir, name)
	var server *project.Node
	if err == nil {
		server, err = looseyaml.Parse(data, cmp.Or(file, "repos.yaml"))
	}
	if err != nil && file != "" {
		return nil, fmt.Errorf("--atlantis-repos: %w", err)
	} else if err != nil { // a repos.yaml that no flag names may belong to another tool
		pi.result.lose("repos.yaml", err.Error())
	}
	return server, nil
}

// commonPolicy returns the settings that all sets share.
func (pi *policyImporter) commonPolicy(server *project.Node) (e policyEntry) {
	for _, flow := range looseyaml.Fields(server.Get("workflows")) {
		what := "workflow " + flow.Name + ": policy_check"
		for _, step := range looseyaml.List(flow.Value.Get("policy_check").Get("steps")) {
			if step.Get("run") != nil {
				pi.result.lose(what+": run", pi.result.asCommandPolicy())
			} else if step.Text == "policy_check" || step.Get("policy_check") != nil {
				pi.policyStep(what, step.Get("policy_check"))
			}
		}
	}
	for i, step := range pi.steps {
		if i == 0 {
			e = step
		} else if encode(step) != encode(e) {
			pi.result.lose("policy_check: extra_args", `the workflows differ, and the first is used; add a policy with "roots" for the others`)
		}
	}
	if version := looseyaml.Text(server.Get("policies").Get("conftest_version")); version != "" {
		pi.result.lose("policies: conftest_version "+version, "chant runs the conftest on its PATH")
	}
	for _, r := range pi.result.Roots {
		if r.project == nil || !r.project.unchecked {
			e.Roots = append(e.Roots, r.Name)
		}
	}
	switch len(e.Roots) {
	case len(pi.result.Roots):
		e.Roots = nil
	case 0:
		pi.result.lose("policy_check: false", "every project has it, and a policy needs a root; remove the policies if they are not wanted")
	default:
		pi.result.warn("policies", `Some projects have policy_check: false, so the policies list the other roots. Add new ones to their "roots".`)
	}
	return e
}

// policyStep reads the conftest flags of a policy_check step.
func (pi *policyImporter) policyStep(what string, n *project.Node) {
	var e policyEntry
	args := shellVars{}.arguments(slices.Concat(shellCommands(strings.Join(looseyaml.Texts(n.Get("extra_args")), " "))...))
	for i := 0; i < len(args); i++ {
		flag, value, _ := strings.Cut(args[i], "=")
		if value == "" && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			value, i = args[i+1], i+1
		}
		switch local := pi.checkout.inRepository(value); {
		case slices.Contains([]string{"--all-namespaces", "--fail-on-warn", "--no-fail", "--strict", "--combine", "-n", "--namespace", "--rego-version"}, flag) && !isUnknown(value):
			e.Args = append(e.Args, strings.TrimSuffix(flag+"="+value, "="))
		case (flag == "-p" || flag == "--policy") && local != "":
			e.Policy = append(e.Policy, local)
		case (flag == "-d" || flag == "--data") && local != "":
			e.Args, e.Files = append(e.Args, "--data="+local), append(e.Files, local)
		default:
			pi.result.lose(what+": "+flag, `commit any files that it names, and add them to the policy's "policy", "files" or "args"`)
		}
	}
	pi.used, pi.steps = true, append(pi.steps, e)
}

// importPolicy returns an entry without a name if the set cannot be imported.
func (pi *policyImporter) importPolicy(top, set *project.Node, e policyEntry) policyEntry {
	text := func(name string) string { return looseyaml.Text(set.Get(name)) }
	what, local := "policy set "+text("name"), pi.checkout.inRepository(text("path"))
	if !slices.ContainsFunc(slices.Concat([]string{local}, pi.checkout.filesIn(local)), func(file string) bool { return path.Ext(file) == ".rego" }) {
		pi.result.lose(what, "the repository has no Rego files at an end of "+text("path")+"; commit them there, and run again")
		pi.result.warn("policy-left-out", "These policy sets are not imported, so chant does not check them.", text("name"))
		return policyEntry{}
	}
	e.Name, e.Policy = cmp.Or(slug(text("name"), 40), slug(local, 40)), sortedSet(append([]string{local}, e.Policy...))
	e.Owners = sortedSet(slices.Concat(pi.policyOwners(top.Get("owners")), pi.policyOwners(set.Get("owners"))))
	e.MinApprovals, _ = strconv.Atoi(cmp.Or(text("approve_count"), looseyaml.Text(top.Get("approve_count"))))
	for _, f := range slices.Concat(top.Fields, set.Fields) { // chant's review rule replaces prevent_self_approve
		if !slices.Contains([]string{"name", "path", "source", "owners", "approve_count", "prevent_self_approve", "policy_sets", "conftest_version"}, f.Name) {
			pi.result.loseField("policies: ", f)
		}
	}
	return e
}

// remoteOwner captures the host as the forge's pages have it, and the organisation.
var remoteOwner = regexp.MustCompile(`^(?:https?://(?:[^/]*@)?([^/]+)/|(?:ssh://)?[^/@]+@([^:/]+)(?::\d+/|[:/]))([^/]+)/`)

func (pi *policyImporter) policyOwners(n *project.Node) (owners []string) {
	m := remoteOwner.FindStringSubmatch(pi.checkout.survey.Remote)
	if m == nil || pi.result.Forge == "" {
		if n != nil {
			pi.result.warn("policy-owners", `The remote does not tell the forge, so the policies have no "owners", and any approver can waive them. Add the owners.`)
		}
		return nil
	}
	forge := engine.Instance{Kind: engine.ForgeKind(strings.Replace(pi.result.Forge, cifiles.Gitea, cifiles.Forgejo, 1)), Host: m[1] + m[2]}
	for _, user := range looseyaml.Texts(n.Get("users")) {
		owners = append(owners, forge.Principal(user))
	}
	for _, team := range looseyaml.Texts(n.Get("teams")) {
		if !strings.Contains(team, "/") {
			team = m[3] + "/" + team
		}
		owners = append(owners, forge.Principal("@"+strings.ReplaceAll(team, " ", "-")))
	}
	return owners
}
