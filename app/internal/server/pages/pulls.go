package pages

// Repository is the page of a repository.
type Repository struct {
	Frame

	View RepositoryPage
}

func (Repository) template() string { return "repository" }

// PullRequest is the page of a pull request.
type PullRequest struct {
	Frame

	View    PullPage
	Buttons []Button
}

func (PullRequest) template() string { return "pull-request" }
