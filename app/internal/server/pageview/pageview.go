// Package pageview has parts of the views of package web.
package pageview

import "time"

// Source is where a change came from.
type Source struct {
	// Label names anything but an ordinary pull request, as in "Drift correction".
	Label  string
	Commit string
	Pulls  []Pull
}

// Pull is a link to a pull request.
type Pull struct {
	Number     int
	URL, Title string
}

// Contents is what a root has, and who uses it.
type Contents struct {
	Resources []Resource
	// Total counts all resources, and Matching those that the filter leaves. Resources are First to Last of the latter.
	Total, Matching, First, Last int
	PreviousURL, NextURL         string
	Incomplete                   bool

	Outputs      []string
	OutputsKnown bool
	Readers      []Link
}

// Link is a name with an address.
type Link struct{ Text, URL string }

// Resource is a resource with its last change. At is zero if none is recorded.
type Resource struct {
	Address, URL   string
	Unsure         bool
	At             time.Time
	Action, Remark string
	Source         Source
	Approvers      []string
	// Earlier is set if the last change was a drift correction or a repair, to the change of the code before it.
	Earlier *Resource
}

// Changes is a page of the changes that have applied, with its filter.
type Changes struct {
	Repos         []Option
	Envs          []string
	Env, From, To string
	Filtered      bool
	// Refusal says what is wrong with the filter. Nothing is listed then.
	Refusal  string
	Problems []string

	Lines                           []Change
	Total, First, Last              int
	NewerURL, OlderURL, DownloadURL string
}

// Option is one choice in a filter.
type Option struct {
	Value, Text string
	Selected    bool
}

// Change is what one run changed for one pull request, or for another source.
type Change struct {
	At                 time.Time
	Repo, Env          string
	Roots              []string
	Source             Source
	Authors, Approvers []string
	Status, Remark     string
	Done, Possible     []Count
	// Rows are some of the Matching ones that the filter leaves of Total.
	Rows            []Row
	Matching, Total int
}

// Count is a number of resources with a verb, such as "2 destroyed". Lost highlights it.
type Count struct {
	Number int
	Verb   string
	Lost   bool
}

// Row is a change to one resource. Without an address, it is a root that changed something else.
type Row struct {
	Root, Address, Action, Remark string
	Lost                          bool
}

// Unmatched is a setting of the server that selects nothing.
type Unmatched struct{ Message, Fix string }
