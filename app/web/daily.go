package web

// Link is a text with an address.
type Link struct{ Text, URL string }

// Button is a form that posts to URL. The zero value shows nothing.
type Button struct{ Label, URL, Repo, CSRF string }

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
	Number        int
	Title, Author string
	Plans         []PullPlan
	Button        Button
}

// PullPlan is the state of a pull request in one environment and project.
type PullPlan struct{ Env, Member, Verdict, URL string }

// Resources is the progress of an apply. Rows may list fewer than Total.
type Resources struct {
	Done, Total int
	Rows        []Resource
}

// Resource is the progress of one planned change.
type Resource struct{ Member, Address, Action, Status, Took string }
