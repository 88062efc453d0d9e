package pages

// Undeclared is a repository without a declaration.
type Undeclared struct {
	Name string
	// Forge is the kind of its forge, which decides what chant can protect.
	Forge  string
	Button Button
}

// Onboarded is the result of asking for an onboarding pull request.
type Onboarded struct {
	Frame

	// PullURL is empty if the repository has a declaration already.
	PullURL          string
	Protected, Notes []string
}

func (Onboarded) template() string { return "onboarded" }
