package config

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/project"
)

// Rule is a set of requirements that holds beside a repository's own, and that the repository cannot change.
type Rule struct {
	Name         string   `yaml:"name" help:"Name of the rule in notes, pages and records."`
	Contact      string   `yaml:"contact" help:"Whom people should ask about the rule, such as #platform on Slack. Required."`
	Repositories []string `yaml:"repositories" selects:"repositories" help:"Names of served repositories, or patterns such as acme/*. Empty: all."`
	Envs         []string `yaml:"envs" selects:"envs" help:"Names of environments, in which * stands for any text. Empty: all."`
	WarnOnly     bool     `yaml:"warnOnly" help:"Only warn in the notes of plans that do not meet the rule."`

	MinApprovals      int               `yaml:"minApprovals" help:"Number of people who must approve."`
	RequireReview     bool              `yaml:"requireReview" help:"Turn on the review rule, so that nobody approves their own change."`
	ApprovalFrom      []string          `yaml:"approvalFrom" help:"Teams and people, of whom one must approve."`
	RequireSignatures bool              `yaml:"requireSignatures" help:"Count only approvals that are signed with a key in signers."`
	Signers           string            `yaml:"signers" help:"Absolute path of an allowed signers file. An approval from the command line counts only with one of its keys."`
	Authors           map[string]string `yaml:"authors" help:"Accounts of commit addresses, or tool. Under requireReview, they replace the repository's x-bot.authors."`
	BlockMerge        bool              `yaml:"blockMerge" help:"Keep the plan's status pending until the plan is approved."`
	Policy            RulePolicy        `yaml:"policy" help:"A conftest policy that checks every plan."`

	loaded central.Rule
}

// RulePolicy is a folder of conftest policies on the server.
type RulePolicy struct {
	Dir      string   `yaml:"dir" help:"Absolute path of the folder. Its JSON and YAML files are loaded as data."`
	Args     []string `yaml:"args" help:"More arguments for conftest, such as --all-namespaces."`
	Input    string   `yaml:"input" help:"terraform, or change-set to check every kind of step. Empty: terraform."`
	WaivedBy []string `yaml:"waivedBy" help:"Teams and people who can waive a denial. Empty: nobody."`
}

// RulesOf returns the rules that select a repository under any of its names. Without a name, it returns all.
func (c *Config) RulesOf(names ...engine.Repo) (set central.Set) {
	for _, r := range c.Rules {
		selects := func(name string) bool {
			return slices.ContainsFunc(names, func(repo engine.Repo) bool { return c.selects(name, repo) })
		}
		if len(names) == 0 || len(r.Repositories) == 0 || slices.ContainsFunc(r.Repositories, selects) {
			set = append(set, r.loaded)
		}
	}
	return set
}

const maxContact = 200

var addressPattern = regexp.MustCompile(`^[^\s\pZ\pC<>*]+$`)

// checkRules also loads the files of each rule.
func (v *validator) checkRules(c *Config) {
	for i := range c.Rules {
		key, r := fmt.Sprintf("rules[%d]", i), &c.Rules[i]
		v.check(poolPattern.MatchString(r.Name) && len(r.Name) <= maxPoolName, key+".name", "want at most %d lower-case letters, digits and single dashes", maxPoolName)
		v.check(!slices.ContainsFunc(c.Rules[:i], func(other Rule) bool { return other.Name == r.Name }), key+".name", "two rules are named %q; rename one", r.Name)
		contact := strings.TrimSpace(r.Contact)
		v.check(contact != "" && len(contact) <= maxContact && !strings.ContainsAny(contact, "\r\n"), key+".contact",
			`say whom to ask about the rule, in one line of at most %d characters; a value that starts with # or @ needs quotes`, maxContact)
		v.checkSelection(c, key, *r)
		v.checkRequirements(c, key, *r)
		v.checkPeople(c, key, *r)
		r.load(v, key)
	}
	v.checkSharing(c)
}

func (v *validator) checkSelection(c *Config, key string, r Rule) {
	for _, name := range r.Repositories {
		v.check(ownerPattern.MatchString(name) && c.servesAny(name), key+".repositories", "%q is not among repositories; correct it, or add it there", name)
	}
	for _, glob := range r.Envs {
		v.check(envGlobPattern.MatchString(glob), key+".envs", "%q is not an environment's name; write each as an item of the list, with * as the only wildcard", glob)
	}
}

func (v *validator) checkRequirements(c *Config, key string, r Rule) {
	p := r.Policy
	requires := r.MinApprovals != 0 || r.RequireReview || len(r.ApprovalFrom) > 0 || r.RequireSignatures || r.BlockMerge || p.Dir != ""
	v.check(requires, key, "it requires nothing; add minApprovals, requireReview, approvalFrom, requireSignatures, blockMerge or policy.dir")
	v.check(r.MinApprovals >= 0, key+".minApprovals", "want at least 1, or leave it out")
	v.check(!r.RequireSignatures || r.Signers != "", key+".signers", "requireSignatures needs the path of an allowed signers file")
	v.check(r.WarnOnly || c.Terraform != "none", key, "terraform is none, so every environment runs in CI, where the server cannot enforce a rule; let the server apply, or remove the rule")
	v.check(p.Dir != "" || len(p.Args)+len(p.WaivedBy) == 0 && p.Input == "", key+".policy.dir", "name the folder of the policy, or remove policy")
	v.check(slices.Contains([]string{"", "terraform", "change-set"}, p.Input), key+".policy.input", "want terraform or change-set")
	for _, file := range [][2]string{{".signers", r.Signers}, {".policy.dir", p.Dir}} {
		if path := file[1]; path != "" {
			v.check(filepath.IsAbs(path), key+file[0], "want an absolute path")
			writable := slices.ContainsFunc(c.WritablePaths, func(dir string) bool { return overlaps(dir, path) })
			v.check(!writable, key+file[0], "%s overlaps writablePaths, so repository code could change it; move it", path)
		}
	}
}

// checkPeople requires a person or a team on each forge of a rule, because nobody could meet it on the others.
func (v *validator) checkPeople(c *Config, key string, r Rule) {
	forges := c.forgesOf(r)
	if len(forges) == 0 { // no forge is set up yet; the setup page checks again
		return
	}
	of := func(forge engine.Instance, who string) bool {
		_, person := forge.Login(who)
		_, _, team := forge.Team(who)
		return person || team
	}
	check := func(field string, people []string) {
		for _, who := range people {
			known := slices.ContainsFunc(forges, func(forge engine.Instance) bool { return of(forge, who) })
			v.check(known, key+field, "write %q as %s or %s", who, forges[0].Principal("login"), forges[0].Principal("@org/team"))
		}
		for _, forge := range forges {
			named := slices.ContainsFunc(people, func(who string) bool { return of(forge, who) })
			v.check(named || len(people) == 0 || len(forges) == 1, key+field, "it names nobody on %s; add someone there, or write a rule for each forge", forge.Host)
		}
	}
	check(".approvalFrom", r.ApprovalFrom)
	check(".policy.waivedBy", r.Policy.WaivedBy)
	for _, address := range slices.Sorted(maps.Keys(r.Authors)) {
		who := r.Authors[address]
		person := slices.ContainsFunc(forges, func(forge engine.Instance) bool { _, ours := forge.Login(who); return ours })
		v.check(addressPattern.MatchString(address), key+".authors", "%q is not a commit address; write one exact address", address)
		v.check(person || strings.EqualFold(who, project.ToolAuthor), key+".authors", "write %q as %s or %s", who, forges[0].Principal("login"), project.ToolAuthor)
	}
}

func (c *Config) forgesOf(r Rule) (forges []engine.Instance) {
	for _, f := range c.Forges() {
		onForge := func(name string) bool {
			repo, err := c.Named(name)
			return err == nil && repo.Instance == f.Instance
		}
		if len(r.Repositories) == 0 || slices.ContainsFunc(r.Repositories, onForge) {
			forges = append(forges, f.Instance)
		}
	}
	return forges
}

// checkSharing refuses apply credentials that are shared between an environment under a rule and one under none. A
// repository could use them in the latter to avoid the rule.
func (v *validator) checkSharing(c *Config) {
	if len(c.Rules) == 0 {
		return
	}
	rulesOf := func(e Credentials) central.Set {
		repo, _ := c.Named(e.Repository) // an invalid name is reported elsewhere
		return c.RulesOf(repo).In(e.Env)
	}
	for i, e := range c.Credentials {
		for j, other := range c.Credentials {
			if !e.Apply.sameAs(other.Apply) {
				continue
			}
			if rule, lost := rulesOf(e).Lost(rulesOf(other)); lost {
				v.check(false, fmt.Sprintf("credentials[%d].apply", j), "%s in %s gets the credentials that credentials[%d] grants under the rule %s, and is not under that rule; "+
					"give it credentials of its own, or let the rule select it", other.Repository, other.Env, i, rule.Name)
				return
			}
		}
	}
}

// sameAs reports whether two sets share a file, a role or their variables. The same command does not count, because it is
// told the repository and the environment.
func (s CredentialsSet) sameAs(other CredentialsSet) bool {
	sameFile := s.File != "" && filepath.Clean(s.File) == filepath.Clean(other.File)
	return sameFile || s.sharesRole(other) || len(s.Env) > 0 && maps.EqualFunc(s.Env, other.Env, Secret.sameSource)
}
