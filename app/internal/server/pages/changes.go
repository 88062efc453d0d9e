package pages

// Changes lists the changes that have applied, newest first.
type Changes struct {
	Frame

	List ChangesPage
}

func (Changes) template() string { return "applied-changes" }
