package selectors

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// Known is what the settings are compared with.
type Known struct {
	// Resolve reads a name or pattern of the settings.
	Resolve func(name string) (engine.Repo, error)
	// Served are the repositories. Partial reports that there may be more.
	Served  []Repository
	Partial bool
	// Exists says, for each name that the forge was asked about, whether it has that repository.
	Exists map[string]bool
}

// Repository is a served repository, under the name that the settings know it by.
type Repository struct {
	engine.Repo

	// Envs is empty if it has no declaration, or is archived.
	Envs []Env
	// Unread reports that its declaration was not read, so it may have environments.
	Unread bool
}

// Env is an environment. Roots is nil if they are not known.
type Env struct {
	Name  string
	Roots []Root
}

// Root is a root or another step. Its name starts with its workspace project, if it has one.
type Root struct{ Name, Dir string }

// EnvsOf lists a declaration's environments, with the roots of projects if any are given.
// The roots of an environment on another branch are not known.
func EnvsOf(d *project.Declaration, projects []project.Project, defaultEnv string) (envs []Env) {
	for _, declared := range d.Envs(defaultEnv) {
		env := Env{Name: declared.Name}
		if len(projects) > 0 && declared.Branch == d.DefaultBranch {
			env.Roots = rootsOf(declared, projects)
		}
		envs = append(envs, env)
	}
	return envs
}

func rootsOf(env project.Env, projects []project.Project) []Root {
	roots := []Root{}
	for _, p := range projects {
		locations := project.Locations(p)
		for _, c := range p.Components {
			if !env.Deploys(c) {
				continue
			}
			for _, step := range c.Steps() {
				if name := c.MemberOf(step); step.Gate == nil {
					roots = append(roots, Root{Name: strings.TrimPrefix(p.ProjectName+"/", "/") + name, Dir: locations[name].Dir})
				}
			}
		}
	}
	return roots
}

// IsPattern reports whether a repository's name is a pattern, such as acme/*.
func IsPattern(name string) bool { return strings.Contains(name, "*") }

// Matches reports whether a name or pattern stands for a repository. It ignores case, as the forges do.
// The name ** includes GitLab's subgroups.
func Matches(pattern, r engine.Repo) bool {
	inSubgroup := pattern.Name == "**" && strings.HasPrefix(strings.ToLower(r.Owner), strings.ToLower(pattern.Owner)+"/")
	sameName, _ := path.Match(strings.ToLower(pattern.Name), strings.ToLower(r.Name)) // it has no other wildcard than *
	return pattern.Instance == r.Instance && sameName && !IsPattern(r.Name) && (inSubgroup || strings.EqualFold(pattern.Owner, r.Owner))
}

func (k Known) selects(item Item, r engine.Repo) bool {
	pattern, err := k.Resolve(item.Text)
	return err == nil && Matches(pattern, r)
}

// Needs reports what the entries need to know of a repository, so that no more is read.
func (k Known) Needs(entries []Entry, r engine.Repo) (envs, roots bool) {
	for _, e := range entries {
		if len(e.Items[Envs])+len(e.Items[Roots]) > 0 && k.covers(e, r) {
			envs = true
			roots = roots || len(e.Items[Roots]) > 0
		}
	}
	return envs, roots
}

// covers reports whether an entry applies to a repository. One that lists none applies to all.
func (k Known) covers(e Entry, r engine.Repo) bool {
	for _, item := range e.Items[Repositories] {
		if k.selects(item, r) {
			return true
		}
	}
	return len(e.Items[Repositories]) == 0
}

// AddMissing notes that the forge does not show a named repository, however the entries spell it.
func (k *Known) AddMissing(entries []Entry, r engine.Repo) {
	if k.Exists == nil {
		k.Exists = map[string]bool{}
	}
	for _, item := range Items(entries, Repositories) {
		if !IsPattern(item.Text) && k.selects(item, r) {
			k.Exists[item.Text] = false
		}
	}
	k.Served = slices.DeleteFunc(k.Served, func(served Repository) bool { return Matches(r, served.Repo) })
}
