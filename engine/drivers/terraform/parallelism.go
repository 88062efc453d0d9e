package terraform

import "strconv"

// defaultParallelism is Terraform's, and the only one that a remote run of HCP Terraform accepts.
const defaultParallelism = 10

// planParallelism makes Terraform refuse a remote run before it uploads anything, by never passing the default
// to such a backend. A remote run would be outside the sandbox, with the workspace's credentials.
func (p *planner) planParallelism() []string {
	limit := p.tf.target.Root.Parallelism
	switch {
	case p.tf.config.Backend != "cloud":
	case limit == 0:
		limit = defaultParallelism + 1
	case limit == defaultParallelism:
		limit--
	}
	return parallelismFlag(limit)
}

func parallelismFlag(limit int) []string {
	if limit == 0 {
		return nil
	}
	return []string{"-parallelism=" + strconv.Itoa(limit)}
}

// parallelism is the lowest that a member sets, or 0.
func (grp *group) parallelism() (limit int) {
	for _, m := range grp.members {
		if own := m.Target.Root.Parallelism; own != 0 && (limit == 0 || own < limit) {
			limit = own
		}
	}
	return limit
}
