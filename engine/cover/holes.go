package cover

import "slices"

// WithoutHoles drops the members that wait for a value, if another member has changes that may
// supply it. Otherwise they remain, and keep the report incomplete.
func (r Report) WithoutHoles(isHole func(member string) bool) Report {
	rest := slices.DeleteFunc(slices.Clone(r.Members), func(v Verdict) bool { return isHole(v.Member) })
	if !slices.ContainsFunc(rest, func(v Verdict) bool { return v.Status != NothingToDo }) {
		return r
	}
	return Report{Members: rest}
}
