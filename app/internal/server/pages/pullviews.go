package pages

import "time"

// RepositoryPage is what is going on in one repository.
type RepositoryPage struct {
	Name, ForgeURL, ChangesURL string
	Problems                   []string
	Envs                       []EnvCount
	Ruled                      []Ruled
	// Troubles are the roots that have failed, are frozen or have drifted. MoreTroubles counts those left out.
	Troubles     []Trouble
	MoreTroubles int
	// Needed are the pull requests that wait for the viewer, or for anyone if SignedIn is false. Moving are the other
	// unfinished ones.
	Needed, Moving, Recent []Progress
	SignedIn               bool
}

// EnvCount counts the roots of an environment.
type EnvCount struct {
	Name, URL     string
	Roots, Behind int
}

// Ruled is an environment under central rules. Stopped says why nothing applies there.
type Ruled struct {
	Env, Stopped string
	Rules        []CentralRule
}

// CentralRule is a central rule, from the server's settings.
type CentralRule struct {
	Name, Requires, Contact string
	WarnOnly                bool
}

// Trouble is a root that needs attention.
type Trouble struct{ Env, Root, URL, Status, Reason string }

// Progress is how far a pull request has got.
type Progress struct {
	PullRef

	Author string
	Merged bool
	Cells  []Cell
}

// Cell is a pull request in one environment.
type Cell struct {
	Env, Status, State, Changes string
	Lost                        bool
}

// PullPage is the page of a pull request.
type PullPage struct {
	Progress

	Repo, RepoURL, ForgeURL, Branch, Status, MergedBy string
	// Note is Markdown. Without it, the page shows the cells.
	Note     string
	Approve  []NamedLink
	Timeline []Event
}

// Event is something that has happened in some environments. Text is Markdown.
type Event struct {
	At   time.Time
	Envs []NamedLink
	Text string
}
