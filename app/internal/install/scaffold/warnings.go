package scaffold

import (
	"maps"
	"path"
	"slices"
	"strings"
)

const partialBackend = `The backend of these roots does not say where the state is. In FILE, set their "backendConfig" to what you pass to init.`

// warnAboutRoots says what would stop the first plan or apply of the new roots.
func (s *scanner) warnAboutRoots() {
	owners := map[stateID]*Root{}
	for _, r := range s.result.Roots {
		first := owners[r.state()]
		owners[r.state()] = r
		if r.Declared {
			continue
		}
		o := r.outline
		switch {
		case o.State.InCheckout():
			s.result.warn("local-state", "These roots store their state in the checkout, which chant discards after each run. Give them a remote backend.", r.Name)
		case o.State.Backend() == "remote":
		case first != nil:
			s.result.warn("same-state", "These roots have the same state. Give each its own backend key or workspace, or remove one.", first.Name+" and "+r.Name)
		case r.Terragrunt, r.Hooks.Any() && o.BackendFile == "":
		case len(o.BackendLacks) > 0:
			s.result.warnAboutEntry("partial-backend", partialBackend, r.Name+" (no "+strings.Join(o.BackendLacks, ", ")+")")
		case !o.State.Resolved():
			s.result.warnAboutEntry("partial-backend", partialBackend, r.Name)
		}
		if r.workspaceInferred && r.Workspace != "" {
			s.result.warn("assumed-workspace", `The workspaces of these roots are guesses. Compare them with the backends: run chant roots --check. If their states are separated in another way, correct "workspace" and "backendConfig".`, r.Name)
		} else if r.workspaceInferred {
			s.result.warn("workspace", `These roots read terraform.workspace or have var files that may belong to workspaces, and init cannot tell which workspaces exist. They use "default"; chant roots --check lists the others.`, r.Name)
		}
		if r.project == nil && (slices.Contains(r.Guess, "backendFiles") || slices.Contains(r.Guess, "varFiles")) {
			s.result.warn("assumed-files", "These roots get files from outside their directories, or files that override their backends. Check that they are the files that you pass today.", r.Name)
		}
		s.result.warnAboutObstacles(r)
		if len(o.Unset) > 0 && !r.Terragrunt && !r.Hooks.Any() {
			s.result.warnAboutEntry("unset-variables", `These variables have no value. Add "varFiles" to their roots in FILE, or set TF_VAR_NAME in the environment's credentials.`, r.Name+" ("+strings.Join(o.Unset, ", ")+")")
		}
		if r.Terragrunt && o.Unit.Problem != "" {
			s.result.warn("terragrunt", "chant will refuse to plan these units: "+o.Unit.Problem+".", r.Name)
		}
		if r.Terragrunt && o.Unit.OnlyAlone {
			s.result.warn("terragrunt", "chant will refuse to plan these units, because their exclude block affects only run --all. Set no_run = true in the block to skip them.", r.Name)
		}
		s.warnAboutVersion(r)
	}
}

// warnAboutUnused names the var files that could belong to a new root, and that no root has.
func (s *scanner) warnAboutUnused() {
	used, owners := map[string]bool{}, map[string]bool{}
	for _, r := range s.result.Roots {
		for _, file := range slices.Concat(r.VarFiles, r.BackendFiles) {
			used[path.Join(r.Dir, file)] = true
		}
		if r.Declared || r.project != nil || r.Terragrunt {
			continue
		}
		owners[r.Dir] = true
		for dir := r.Dir; dir != "."; dir = path.Dir(dir) {
			owners[path.Dir(dir)+"/"] = true
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(owners)) {
		for _, file := range s.layout.loose[owner] {
			if varFile.MatchString(file) && !used[file] {
				s.warnUnused(file)
			}
		}
	}
}

func (s *scanner) warnUnused(file string) {
	if problem := s.checkout.tree.SyntaxError(file); slices.ContainsFunc(s.result.Unparsed, func(f Finding) bool { return f.Why == problem }) {
		return
	} else if problem != "" {
		s.result.warn("unused-var-file", "No root uses these var files, which do not parse. Correct them and run again.", problem)
		return
	}
	s.result.warnAboutEntry("unused-var-file", `No root uses these var files. Add them to a root's "varFiles" in FILE if they are needed.`, file)
}
