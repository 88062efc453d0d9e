package forgetest

import "context"

// RenameBranch renames a branch as its settings page does. The default branch and the open pull
// requests into it follow. Those from it are closed.
func (r *Repo) RenameBranch(old, name string, by *User) error {
	return r.changing(by, func(ctx context.Context) error {
		if _, err := r.f.git(ctx, r.dir, nil, "branch", "--move", old, name); err != nil {
			return err
		}
		if r.defaultBranch == old {
			r.defaultBranch = name
			if _, tells := r.f.dialect.(github); tells {
				r.f.tell(event{kind: repoEvent, action: "edited", repo: r, by: by, from: map[string]string{"default_branch": old}})
			}
		}
		for n := 1; n <= r.lastNumber; n++ {
			if p := r.pulls[n]; p != nil && p.state == "open" && p.base.branch == old {
				p.base.branch = name
				p.updated = r.f.now()
				r.f.tellPull("edited", p, by, map[string]string{"base": old, "base_sha": p.base.sha})
			}
		}
		return nil
	})
}
