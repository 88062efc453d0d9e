package cifiles

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// actions reads the workflows of GitHub, Forgejo and Gitea.
type actions struct {
	repo          fs.FS
	forge, branch string
}

func readActions(repo fs.FS, forge, branch string) (all []Workflow) {
	// A forge reads only the first of its directories that exists.
	dirs := []string{".forgejo/workflows", ".gitea/workflows", ".github/workflows"}
	for _, dir := range dirs[map[string]int{Gitea: 1, GitHub: 2}[forge]:] {
		entries, err := fs.ReadDir(repo, dir)
		if err != nil {
			continue
		}
		for _, e := range entries {
			if ext := path.Ext(e.Name()); ext != ".yml" && ext != ".yaml" {
				continue
			}
			file := path.Join(dir, e.Name())
			if n, generated, err := parse(repo, file); err != nil {
				all = append(all, Workflow{File: file, Err: err})
			} else if !generated {
				all = append(all, actions{repo, forge, branch}.workflow(n))
			}
		}
		break
	}
	return all
}

func (a actions) workflow(n *project.Node) Workflow {
	on := n.Get("on")
	has := func(event string) bool {
		return on.Get(event) != nil || slices.ContainsFunc(looseyaml.List(on), func(e *project.Node) bool { return looseyaml.Text(e) == event })
	}
	push := on.Get("push")
	w := Workflow{
		File:     n.File,
		OnTags:   has("create") || has("push") && admits(push, "tags", "branches", greenTag),
		OnLedger: has("push") && admits(push, "branches", "tags", ledgerBranch),
		onBranch: has("push") && admits(push, "branches", "tags", a.branch),
	}
	var unfit string
	switch {
	case !w.onBranch:
		unfit = "a push to " + a.branch + " does not start it"
	case push.Get("paths") != nil || push.Get("paths-ignore") != nil:
		unfit = "it runs only for some paths"
	}
	for _, c := range a.checks(n, &w, 0) {
		if a.forge != GitHub {
			c.Name = cmp.Or(looseyaml.Text(n.Get("name")), path.Base(n.File)) + " / " + c.Name + " (push)"
		}
		w.Checks = append(w.Checks, Check{Name: c.Name, Unfit: cmp.Or(unfit, c.Unfit)})
	}
	return w
}

// admits reports whether the filters of on.push accept a branch or tag. Filters for only the other kind of ref exclude
// it.
func admits(push *project.Node, kind, other, ref string) bool {
	switch {
	case push.Get(kind) != nil:
		return filtered(push.Get(kind), ref)
	case push.Get(kind+"-ignore") != nil:
		return !filtered(push.Get(kind+"-ignore"), ref)
	}
	return push.Get(other) == nil && push.Get(other+"-ignore") == nil
}

// filtered matches a ref against a list of filter patterns. The last match decides.
func filtered(patterns *project.Node, ref string) (match bool) {
	syntax := strings.NewReplacer("**", ".*", "*", "[^/]*", ".", `\.`, "(", `\(`, ")", `\)`, "|", `\|`, "$", `\$`)
	for _, pattern := range looseyaml.Texts(patterns) {
		pattern, negated := strings.CutPrefix(pattern, "!")
		if ok, _ := regexp.MatchString("^"+syntax.Replace(pattern)+"$", ref); ok {
			match = !negated
		}
	}
	return match
}

// checks returns the checks of a workflow's jobs, and of the local workflows that they call.
func (a actions) checks(n *project.Node, w *Workflow, depth int) (checks []Check) {
	jobs := looseyaml.Fields(n.Get("jobs"))
	unfit, needs := map[string]string{}, map[string][]string{}
	called := map[string][]Check{}
	for _, job := range jobs {
		unfit[job.Name], needs[job.Name] = a.unfit(job.Value), looseyaml.Texts(job.Value.Get("needs"))
		if (&follower{repo: a.repo}).job(job.Value) {
			unfit[job.Name], w.Applies = unfitApplies, append(w.Applies, job.Name)
		}
		uses := looseyaml.Text(job.Value.Get("uses"))
		if file, local := strings.CutPrefix(uses, "./"); local && a.forge == GitHub && depth < 3 && w.spend(callCost) {
			if callee, _, err := parse(a.repo, file); err == nil {
				called[job.Name] = a.checks(callee, w, depth+1)
			}
		}
		if uses != "" && called[job.Name] == nil {
			unfit[job.Name] = cmp.Or(unfit[job.Name], "it calls a workflow whose jobs are not known")
		}
	}
	spread(unfit, needs)
	for _, job := range jobs {
		for _, name := range jobNames(job) {
			why := unfit[job.Name]
			if strings.Trim(name, "* ") == "" {
				why = cmp.Or(why, "its name is computed")
			}
			if called[job.Name] == nil {
				checks = append(checks, Check{Name: name, Unfit: why})
			}
			for _, c := range called[job.Name] {
				checks = append(checks, Check{Name: name + " / " + c.Name, Unfit: cmp.Or(why, c.Unfit)})
			}
		}
	}
	return checks
}

var (
	expression = regexp.MustCompile(`(?s)\$\{\{.*?\}\}`)
	matrixKey  = regexp.MustCompile(`^\$\{\{\s*matrix\.([\w-]+)\s*\}\}$`)
)

func (a actions) unfit(job *project.Node) string {
	known := map[string]string{"github.event_name": "push", "github.ref": "refs/heads/" + a.branch, "github.ref_name": a.branch, "github.ref_type": "branch", "github.head_ref": ""}
	condition := strings.NewReplacer("${{", "", "}}", "", "gitea.", "github.", "forgejo.", "github.").Replace(looseyaml.Text(job.Get("if")))
	matrix := job.Get("strategy").Get("matrix")
	switch {
	case condition != "" && holds(condition, known) != yes:
		return unfitCondition
	case job.Get("environment") != nil:
		return unfitDeploys
	case cmp.Or(looseyaml.Text(job.Get("continue-on-error")), "false") != "false":
		return unfitMayFail
	case slices.ContainsFunc(looseyaml.Texts(matrix), func(s string) bool { return strings.Contains(s, "needs.") }):
		return "its matrix is computed and may be empty"
	case slices.ContainsFunc(looseyaml.Texts(job.Get("steps")), chantCommand.MatchString):
		return unfitChant
	}
	return ""
}

// jobNames returns the names of the checks that a job reports. It uses a wildcard for most matrix values, so that the
// name survives an edit of the matrix.
func jobNames(job project.Field) []string {
	name := strings.TrimSpace(cmp.Or(looseyaml.Text(job.Value.Get("name")), job.Name))
	matrix := job.Value.Get("strategy").Get("matrix")
	if m := matrixKey.FindStringSubmatch(name); m != nil && matrix.Get("exclude") == nil {
		values := looseyaml.Texts(matrix.Get(m[1]))
		for _, extra := range looseyaml.List(matrix.Get("include")) {
			values = append(values, looseyaml.Texts(extra.Get(m[1]))...)
		}
		if len(values) > 0 && !slices.ContainsFunc(values, expression.MatchString) {
			return values
		}
	}
	pattern := expression.ReplaceAllString(name, "*")
	switch {
	case matrix == nil, strings.Contains(name, "matrix."):
	case pattern == name:
		pattern += " (*)"
	case !strings.HasSuffix(pattern, "*"):
		pattern += "*"
	}
	return []string{pattern}
}
