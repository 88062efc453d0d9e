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
	"github.com/chant-bot/chant/app/internal/util/looseyaml"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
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

// atlantisPolicies is what the projects and workflows say about policies. The sets are in the server's file.
type atlantisPolicies struct {
	used bool
	// steps has what each policy_check step adds to every set.
	steps []policyEntry
}

// newPolicies returns the encoded entries for the policy sets that are not declared yet.
func (s *scanner) newPolicies() (entries []string, err error) {
	server, err := s.readServerFile()
	if err != nil {
		return nil, err
	}
	top, declared := server.Get("policies"), []project.Rule(nil)
	if w := s.existing.workspace; w != nil && w.Declaration.Bot != nil {
		declared = w.Declaration.Bot.Rules
	}
	sets := looseyaml.List(top.Get("policy_sets"))
	if len(sets) == 0 && (s.AtlantisRepos != "" || s.policies.used && len(declared) == 0) {
		s.lose("policies", "no policy_sets were found; name the server's repos.yaml with --atlantis-repos")
	}
	if len(sets) == 0 {
		return nil, nil
	}
	common := s.commonPolicy(server)
	for _, set := range sets {
		e := s.importPolicy(top, set, common)
		if e.Name != "" && !slices.ContainsFunc(declared, func(r project.Rule) bool { return r.Name == e.Name }) {
			entries = append(entries, encode(e))
			s.warn("policies", "Install conftest for these policies, and check their owners. See docs/guides/policies.md.", e.Name)
		}
	}
	return entries, nil
}

func (s *scanner) readServerFile() (*project.Node, error) {
	file := s.AtlantisRepos
	if file == "" && !s.has("repos.yaml") {
		return nil, nil
	}
	dir, name := s.fsys, "repos.yaml"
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
	} else if err != nil { // it may be another tool's
		s.lose("repos.yaml", err.Error())
	}
	return server, nil
}

// commonPolicy returns the settings that all sets share.
func (s *scanner) commonPolicy(server *project.Node) (e policyEntry) {
	for _, flow := range looseyaml.Fields(server.Get("workflows")) {
		what := "workflow " + flow.Name + ": policy_check"
		for _, step := range looseyaml.List(flow.Value.Get("policy_check").Get("steps")) {
			if step.Get("run") != nil {
				s.lose(what+": run", s.asCommandPolicy())
			} else if step.Text == "policy_check" || step.Get("policy_check") != nil {
				s.policyStep(what, step.Get("policy_check"))
			}
		}
	}
	for i, step := range s.policies.steps {
		if i == 0 {
			e = step
		} else if encode(step) != encode(e) {
			s.lose("policy_check: extra_args", `the workflows differ, and the first is used; add a policy with "roots" for the others`)
		}
	}
	if version := looseyaml.Text(server.Get("policies").Get("conftest_version")); version != "" {
		s.lose("policies: conftest_version "+version, "chant runs the conftest on its PATH")
	}
	for _, r := range s.result.Roots {
		if r.project == nil || !r.project.unchecked {
			e.Roots = append(e.Roots, r.Name)
		}
	}
	switch len(e.Roots) {
	case len(s.result.Roots):
		e.Roots = nil
	case 0:
		s.lose("policy_check: false", "every project has it, and a policy needs a root; remove the policies if they are not wanted")
	default:
		s.warn("policies", `Some projects have policy_check: false, so the policies list the other roots. Add new ones to their "roots".`)
	}
	return e
}

func (s *scanner) asCommandPolicy() string {
	policy := settings.Object(settings.Set("name", settings.Text("custom")), settings.Set("command", settings.Text("PROGRAM")))
	return "to run it as a policy, which gets $SHOWFILE, " + settings.In(s.existing.workspaceFile, settings.Set("x-bot.policies", settings.List(policy))).Add()
}

// policyStep reads the conftest flags of a policy_check step.
func (s *scanner) policyStep(what string, n *project.Node) {
	var e policyEntry
	args := shellVars{}.arguments(slices.Concat(shellCommands(strings.Join(looseyaml.Texts(n.Get("extra_args")), " "))...))
	for i := 0; i < len(args); i++ {
		flag, value, _ := strings.Cut(args[i], "=")
		if value == "" && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			value, i = args[i+1], i+1
		}
		switch local := s.inRepository(value); {
		case slices.Contains([]string{"--all-namespaces", "--fail-on-warn", "--no-fail", "--strict", "--combine", "-n", "--namespace", "--rego-version"}, flag) && !isUnknown(value):
			e.Args = append(e.Args, strings.TrimSuffix(flag+"="+value, "="))
		case (flag == "-p" || flag == "--policy") && local != "":
			e.Policy = append(e.Policy, local)
		case (flag == "-d" || flag == "--data") && local != "":
			e.Args, e.Files = append(e.Args, "--data="+local), append(e.Files, local)
		default:
			s.lose(what+": "+flag, `commit any files that it names, and add them to the policy's "policy", "files" or "args"`)
		}
	}
	s.policies.used, s.policies.steps = true, append(s.policies.steps, e)
}

// inRepository returns the longest end of a path on the server that the repository has, or "".
func (s *scanner) inRepository(onServer string) string {
	for p := strings.TrimPrefix(path.Clean("/"+onServer), "/"); p != ""; _, p, _ = strings.Cut(p, "/") {
		if s.has(p) || len(s.filesIn(p)) > 0 {
			return p
		}
	}
	return ""
}

// importPolicy returns an entry without a name if the set cannot be imported.
func (s *scanner) importPolicy(top, set *project.Node, e policyEntry) policyEntry {
	text := func(name string) string { return looseyaml.Text(set.Get(name)) }
	what, local := "policy set "+text("name"), s.inRepository(text("path"))
	if !slices.ContainsFunc(slices.Concat([]string{local}, s.filesIn(local)), func(file string) bool { return path.Ext(file) == ".rego" }) {
		s.lose(what, "the repository has no Rego files at an end of "+text("path")+"; commit them there, and run again")
		s.warn("policy-left-out", "These policy sets are not imported, so chant does not check them.", text("name"))
		return policyEntry{}
	}
	e.Name, e.Policy = cmp.Or(slug(text("name"), 40), slug(local, 40)), sortedSet(append([]string{local}, e.Policy...))
	e.Owners = sortedSet(slices.Concat(s.policyOwners(top.Get("owners")), s.policyOwners(set.Get("owners"))))
	e.MinApprovals, _ = strconv.Atoi(cmp.Or(text("approve_count"), looseyaml.Text(top.Get("approve_count"))))
	for _, f := range slices.Concat(top.Fields, set.Fields) { // the review rule does what prevent_self_approve did
		if !slices.Contains([]string{"name", "path", "source", "owners", "approve_count", "prevent_self_approve", "policy_sets", "conftest_version"}, f.Name) {
			s.loseField("policies: ", f)
		}
	}
	return e
}

// remoteOwner captures the host as the forge's pages have it, and the organisation.
var remoteOwner = regexp.MustCompile(`^(?:https?://(?:[^/]*@)?([^/]+)/|(?:ssh://)?[^/@]+@([^:/]+)(?::\d+/|[:/]))([^/]+)/`)

func (s *scanner) policyOwners(n *project.Node) (owners []string) {
	m := remoteOwner.FindStringSubmatch(s.Survey.Remote)
	if m == nil || s.result.Forge == "" {
		if n != nil {
			s.warn("policy-owners", `The remote does not tell the forge, so the policies have no "owners", and any approver can waive them. Add the owners.`)
		}
		return nil
	}
	forge := engine.Instance{Kind: engine.ForgeKind(strings.Replace(s.result.Forge, cifiles.Gitea, cifiles.Forgejo, 1)), Host: m[1] + m[2]}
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
