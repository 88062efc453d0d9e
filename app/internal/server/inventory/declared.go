package inventory

import (
	"context"
	"os"
	"path"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// declared reads the roots of a declaration's commit as a plan would, but runs nothing.
func declared(ctx context.Context, st *stage.Stage, client *repository.Client, d *project.Declaration, places []repository.StatusPlace) ([]Env, error) {
	dir := filepath.Join(st.Dir, "plan-"+st.NewID()) // a restart removes directories with this prefix
	defer os.RemoveAll(dir)
	checkout, release, err := repository.Borrow(ctx, client, d.Commit, filepath.Join(dir, "tree"))
	if err != nil {
		return nil, err
	}
	defer release()
	var envs []Env
	for _, at := range places {
		p, err := repository.FindProject(checkout.Workspace, at.Project)
		if err != nil {
			return nil, err
		}
		session, err := planning.NewSession(ctx, st, planning.PlanInput{
			Client: client, Checkout: checkout, Project: p, Env: at.Env, Envs: d.Envs(st.DefaultEnv), Base: d.Commit, Head: d.Commit, RunDir: dir,
		}, nil)
		if err != nil {
			return nil, err
		}
		envs = append(envs, Env{Place: Place{Env: at.Env.Name, Project: at.Project}, Settings: at.Env, Declaration: d, Roots: rootsOf(p, session)})
	}
	return envs, nil
}

// rootsOf lists each root after those that it needs.
func rootsOf(p project.Project, session *planning.Session) (roots []Root) {
	components := session.Components()
	visited := map[string][]Root{}
	var visit func(name string) []Root
	visit = func(name string) []Root {
		c := components[name]
		if own, found := visited[name]; found || c == nil || c.Disabled {
			return own
		}
		visited[name] = nil // ends a cycle
		var root Root
		for _, dependency := range c.Dependencies() {
			for _, upstream := range visit(dependency) {
				root.Needs, root.Depth = append(root.Needs, upstream.Name), max(root.Depth, upstream.Depth+1)
			}
		}
		for _, ref := range stepref.Members(c) {
			root.Name, root.Dir = ref.Member(), ""
			root.Reads = planning.MembersReadBy(session, ref)
			root.Outputs, root.OutputsKnown = planning.OutputNames(session, ref)
			if r, found := p.Roots[ref.Step().RootOf()]; found {
				root.Dir = path.Join(p.Dir, r.Dir)
			}
			visited[name], roots = append(visited[name], root), append(roots, root)
		}
		return visited[name]
	}
	for name := range components {
		visit(name)
	}
	return roots
}
