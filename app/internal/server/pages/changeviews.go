package pages

import "time"

// ChangeSource is where a change came from.
type ChangeSource struct {
	// Label names anything but an ordinary pull request, as in "Drift correction".
	Label  string
	Commit string
	Pulls  []PullRef
}

// PullRef is a link to a pull request.
type PullRef struct {
	Number     int
	URL, Title string
}

// RootContents is what a root has, and who uses it.
type RootContents struct {
	Resources []RootResource
	// Total counts all resources, and Matching those that the filter leaves. Resources are First to Last of the latter.
	Total, Matching, First, Last int
	PreviousURL, NextURL         string
	Incomplete                   bool

	Outputs      []string
	OutputsKnown bool
	Readers      []NamedLink
}

// NamedLink is a name with an address.
type NamedLink struct{ Text, URL string }

// RootResource is a resource with its last change. At is zero if none is recorded.
type RootResource struct {
	Address, URL   string
	Unsure         bool
	At             time.Time
	Action, Remark string
	Source         ChangeSource
	Approvers      []string
	// Earlier is set if the last change was a drift correction or a repair, to the change of the code before it.
	Earlier *RootResource
}

// ChangesPage is a page of the changes that have applied, with its filter.
type ChangesPage struct {
	Repos         []FilterOption
	Envs          []string
	Env, From, To string
	Filtered      bool
	// Refusal says what is wrong with the filter. Nothing is listed then.
	Refusal  string
	Problems []string

	Lines                           []LoggedChange
	Total, First, Last              int
	NewerURL, OlderURL, DownloadURL string
}

// FilterOption is one choice in a filter.
type FilterOption struct {
	Value, Text string
	Selected    bool
}

// LoggedChange is what one run changed for one pull request, or for another source.
type LoggedChange struct {
	At                 time.Time
	Repo, Env          string
	Roots              []string
	Source             ChangeSource
	Authors, Approvers []string
	Status, Remark     string
	Done, Possible     []Count
	// Total counts its rows, and Matching those that pass the filter. Rows may list only some of the latter.
	Rows            []ChangeRow
	Matching, Total int
}

// Count is a number of resources with a verb, such as "2 destroyed". Lost highlights it.
type Count struct {
	Number int
	Verb   string
	Lost   bool
}

// ChangeRow is a change to one resource. Without an address, it is a root that changed something else.
type ChangeRow struct {
	Root, Address, Action, Remark string
	Lost                          bool
}

// Unmatched is a setting of the server that selects nothing.
type Unmatched struct{ Message, Fix string }
