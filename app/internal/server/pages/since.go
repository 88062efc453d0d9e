package pages

// PullState is the current state of the pull request that a plan belongs to.
type PullState struct {
	Verdict, Status string
	// Replaced reports that the pull request has a newer plan than the one on this page.
	Replaced        bool
	PlanURL, RunURL string // of the current plan or run, "" for none
}

// EarlierPlan is a plan that the page's plan replaced, and how they differ.
type EarlierPlan struct {
	URL, Digest, Head string
	Differences       []string
}
