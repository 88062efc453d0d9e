package selectors

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Finding is an item of the settings that has no effect.
type Finding struct {
	Message, Fix string
	// About are the repositories whose contents it was compared with.
	About []engine.Repo
}

// Result is what Check found.
type Result struct {
	Unmatched []Finding
	// Unchecked has the keys of the settings that could not be checked, because they may match something that is not known.
	Unchecked []string
}

// Check finds the items that select nothing. If known is partial, it judges only the entries that concern a repository
// in it.
func Check(entries []Entry, known Known) Result {
	c := &checker{Known: known, taken: map[claim]bool{}}
	for _, e := range entries {
		c.entry(e)
	}
	return c.Result
}

type checker struct {
	Known
	Result

	taken map[claim]bool
}

// claim is an environment or a root that an entry of a list has matched.
type claim struct {
	list      string
	repo      engine.Repo
	env, root string
}

// candidate is what an item may match.
type candidate struct {
	claim

	name, dir string
}

// scope is what the items of one setting are compared with. open reports that there may be more.
type scope struct {
	noun       string
	repos      []engine.Repo
	candidates []candidate
	open       bool
}

func (c *checker) entry(e Entry) {
	repos := slices.DeleteFunc(slices.Clone(c.Served), func(r Repository) bool { return !c.covers(e, r.Repo) })
	if c.Partial && len(repos) == 0 {
		return
	}
	envs := scope{noun: "environment", open: c.Partial && len(e.Items[Repositories]) == 0}
	for _, item := range e.Items[Repositories] {
		served := slices.ContainsFunc(repos, func(r Repository) bool { return c.selects(item, r.Repo) })
		envs.open = envs.open || c.Partial && (IsPattern(item.Text) || !served)
		c.repository(item, served)
	}
	roots := scope{noun: "root of this entry's environments"}
	for _, r := range repos {
		envs.open = envs.open || r.Unread
		if len(r.Envs) > 0 {
			envs.repos = append(envs.repos, r.Repo)
		}
		for _, env := range r.Envs {
			at := claim{list: e.List, repo: r.Repo, env: env.Name}
			envs.candidates = append(envs.candidates, candidate{claim: at, name: env.Name})
			if len(e.Items[Roots]) > 0 && selectsEnv(e, env) {
				roots.add(at, env)
			}
		}
	}
	roots.open = roots.open || envs.open
	before := len(c.Unmatched)
	c.items(e, Envs, envs)
	if len(c.Unmatched) == before {
		c.withoutEnv(e, repos)
	}
	c.items(e, Roots, roots)
}

func (s *scope) add(at claim, env Env) {
	s.open = s.open || env.Roots == nil
	if !slices.Contains(s.repos, at.repo) {
		s.repos = append(s.repos, at.repo)
	}
	for _, root := range env.Roots {
		at.root = root.Name
		s.candidates = append(s.candidates, candidate{claim: at, name: root.Name, dir: root.Dir})
	}
}

func selectsEnv(e Entry, env Env) bool {
	return len(e.Items[Envs]) == 0 || slices.ContainsFunc(e.Items[Envs], func(item Item) bool { return project.MatchName(item.Text, env.Name) })
}

func (c *checker) repository(item Item, served bool) {
	exists, asked := c.Exists[item.Text]
	fix := "correct or remove it, or give chant access to the repository"
	if name, ok := strings.CutSuffix(item.Text, ".git"); ok {
		fix = fmt.Sprintf("write %q", name)
	}
	switch pattern := IsPattern(item.Text); {
	case asked && !exists:
		c.report(item, nil, "is no repository that chant can see", fix)
	case served || exists:
	case pattern && !c.Partial:
		c.report(item, nil, "matches no repository that chant serves", fix)
	default:
		c.leave(item)
	}
}

// withoutEnv reports each repository that an entry names, but that has none of the entry's environments.
func (c *checker) withoutEnv(e Entry, repos []Repository) {
	for _, item := range e.Items[Repositories] {
		at := slices.IndexFunc(repos, func(r Repository) bool { return c.selects(item, r.Repo) })
		if IsPattern(item.Text) || at < 0 || len(repos[at].Envs) == 0 {
			continue
		}
		if r := repos[at]; !slices.ContainsFunc(r.Envs, func(env Env) bool { return selectsEnv(e, env) }) {
			c.report(item, []engine.Repo{r.Repo}, "has none of this entry's environments", "add the name of its environment, or remove the repository from the entry")
		}
	}
}

// items checks an entry's environments or roots. It skips them if no repository has a declaration yet, because the
// settings may be written first.
func (c *checker) items(e Entry, kind string, s scope) {
	var claims []claim
	for _, item := range e.Items[kind] {
		matched := slices.DeleteFunc(slices.Clone(s.candidates), func(one candidate) bool { return !project.MatchName(item.Text, one.name) })
		switch {
		case slices.ContainsFunc(matched, func(one candidate) bool { return !c.taken[one.claim] }):
		case s.open:
			c.leave(item)
		case len(matched) > 0:
			c.report(item, s.repos, "matches only what an earlier entry takes", "move this entry above that one, or remove the item")
		case len(s.repos) > 0:
			c.report(item, s.repos, "matches no "+s.noun+" in "+namesOf(s.repos), s.advice(item.Text))
		}
		for _, one := range matched {
			claims = append(claims, one.claim)
		}
	}
	for _, one := range claims {
		c.taken[one] = c.taken[one] || e.First[kind]
	}
}

// advice suggests what an item probably meant: a name in another case, without surrounding slashes, or the root in that
// directory.
func (s scope) advice(text string) string {
	loose := strings.ToLower(strings.Trim(path.Clean(strings.TrimSpace(text)), "/"))
	var names []string
	for _, one := range s.candidates {
		if project.MatchName(loose, strings.ToLower(one.name)) || one.dir != "" && project.MatchGlob(loose, strings.ToLower(one.dir)) {
			return fmt.Sprintf("write the name as it is declared, such as %q", one.name)
		}
		names = append(names, one.name)
	}
	if len(names) == 0 {
		return "correct or remove it"
	}
	return "correct or remove it; the names are " + firstOf(names)
}

func namesOf(repos []engine.Repo) string {
	names := make([]string, len(repos))
	for i, repo := range repos {
		names[i] = repo.FullName()
	}
	return firstOf(names)
}

func firstOf(names []string) string {
	const most = 5
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

func (c *checker) report(item Item, about []engine.Repo, problem, fix string) {
	c.Unmatched = append(c.Unmatched, Finding{Message: fmt.Sprintf("%s: %q %s", item.Key, item.Text, problem), Fix: fix, About: about})
}

func (c *checker) leave(item Item) {
	if !slices.Contains(c.Unchecked, item.Key) {
		c.Unchecked = append(c.Unchecked, item.Key)
	}
}
