package pages

import (
	"slices"
	"time"
)

// Link is a text with an address.
type Link struct{ Text, URL string }

// Button is a form that posts to URL. The zero value shows nothing.
type Button struct{ Label, URL, Repo, CSRF string }

// Freeze is a form that freezes or unfreezes, with a reason. The zero value shows nothing.
type Freeze struct {
	Button     Button
	Ends       bool
	By, Reason string // of the environment's freeze, if it has one
}

// Frozen is a freeze of some Roots, or else of all but Except.
type Frozen struct {
	Repo, Env, Project, URL string
	Roots, Except           []string
	By, Reason              string
	Since                   time.Time
}

// SignIn is the page for a visitor who is not signed in.
type SignIn struct {
	Frame

	Forges []Link
	Token  bool // operators can enter pages.token instead
}

func (SignIn) template() string { return "sign-in" }

// Pull is an open pull request.
type Pull struct {
	Repo, URL     string
	PageURL       string
	Number        int
	Title, Author string
	Plans         []PullPlan
	Button        Button
}

// PullPlan is the state of a pull request in one environment and project.
type PullPlan struct{ Env, Project, Verdict, URL string }

// Resources is the progress of an apply. Rows may list fewer than Total.
type Resources struct {
	Done, Total int
	Rows        []Resource
}

// Resource is the progress of one planned change.
type Resource struct{ Member, Address, Action, Status, Took string }

// Repair is the page of a request to replace resources, correct drift or release a lock.
type Repair struct {
	Frame

	Repo, Status, By string
	Pulls            []*PullLink // the pull request with the request and its results
	Asks             []Gate
}

func (Repair) template() string { return "repair" }

// Drift is the latest drift check of an environment.
type Drift struct {
	Commit      string
	CheckedAt   time.Time
	CorrectedAt time.Time
	Roots       []string // that have drifted
	Commands    []string // commands that correct the first few drifted roots
	Error       string   // why the check is incomplete
	RunURL      string   // of the correction that is in progress
}

// HasDrift reports whether any environment has been checked for drift.
func (h Home) HasDrift() bool {
	return slices.ContainsFunc(h.Repos, func(r Repo) bool {
		return slices.ContainsFunc(r.Envs, func(e Env) bool { return e.Drift != nil })
	})
}
