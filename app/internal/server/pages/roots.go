package pages

import (
	"cmp"
	"slices"
	"time"
)

// PullLink is a pull request. Title and Author are empty if the server has never read it.
type PullLink struct {
	Number             int
	URL, Title, Author string
	// PageURL is its page on this server, if it has one.
	PageURL string
	// Superseded names the environments in which later merges undid it before its apply finished.
	Superseded []string
}

// Merge is a commit and its pull requests.
type Merge struct {
	Commit string
	Pulls  []*PullLink
	Unsure bool // the merge may not have changed the root
}

// Roots is the list of roots, or their graph.
type Roots struct {
	Frame

	Graph    bool
	Groups   []RootGroup
	Problems []string
	Scope    map[string]string // query parameters that the filter repeats
}

func (Roots) template() string { return "roots" }

// RootGroup has the roots of one environment and workspace project.
type RootGroup struct {
	Repo, Env, Project        string
	ListURL, GraphURL, RunURL string
	InCI                      bool
	Drift                     *Drift // nil if not checked
	Roots                     []RootRow
	Freeze                    Freeze
}

// RootRow is the state of one root.
type RootRow struct {
	Name, Dir, URL         string
	Needs                  []string
	Depth                  int
	Status, Reason, RunURL string
	Applied                Merge
	Pending                []Merge
	Drift, CorrectionURL   string
}

// Sorted returns the roots that need attention first.
func (g RootGroup) Sorted() []RootRow {
	rank := func(r RootRow) int {
		switch {
		case r.Status == "failed" || r.Status == "cancelled":
			return 0
		case r.Reason != "" && r.Status != "blocked":
			return 1
		case r.Reason != "" || r.Drift == "drifted":
			return 2
		}
		return 3
	}
	return slices.SortedStableFunc(slices.Values(g.Roots), func(a, b RootRow) int { return cmp.Compare(rank(a), rank(b)) })
}

// Columns places each root to the right of those that it needs.
func (g RootGroup) Columns() []Wave {
	var columns []Wave
	for _, r := range g.Roots {
		for len(columns) <= r.Depth {
			columns = append(columns, Wave{Number: len(columns) + 1})
		}
		box := Box{Name: r.Name, Status: r.Status, Needs: r.Needs, URL: r.URL, Reason: cmp.Or(r.Reason, spoken(r.Status))}
		if r.Drift == "drifted" {
			box.Reason += ", drifted"
		}
		columns[r.Depth].Members = append(columns[r.Depth].Members, box)
	}
	return slices.DeleteFunc(columns, func(w Wave) bool { return len(w.Members) == 0 })
}

// Root is the page of one root.
type Root struct {
	Frame

	Group    RootGroup
	Row      RootRow
	Error    string // of its last apply
	Problems []string
	Scope    map[string]string
	History  []AppliedChange
	Total    int // changes that match the filter
	Freeze   Freeze
	// Runs are the newest that had something to apply in the root.
	Runs       []RunLine
	CheckDrift Button
	Contents   RootContents
	// AllRunsURL is set if Runs leaves out some that did nothing.
	AllRunsURL string
	// Removed reports that nothing declares the root, so the page has only its history.
	Removed bool
}

func (r Root) template() string {
	if r.Removed {
		return "removed-root"
	}
	return "root"
}

// Neighbours is the graph of the root's direct dependencies and dependents, or nil without any.
func (r Root) Neighbours() []Wave {
	near := slices.DeleteFunc(slices.Clone(r.Group.Roots), func(o RootRow) bool {
		return o.Name != r.Row.Name && !slices.Contains(r.Row.Needs, o.Name) && !slices.Contains(o.Needs, r.Row.Name)
	})
	if len(near) < 2 {
		return nil
	}
	return RootGroup{Roots: near}.Columns()
}

// AppliedChange is one change to a resource.
type AppliedChange struct {
	At                      time.Time
	Address, Action, Remark string
	Attributes, Approvers   []string
	Merge                   Merge
	RunURL                  string // "" if the server does not have the run
}
