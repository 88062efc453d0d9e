package pipeline

import "path"

const reviewFile = "chant-review.yml"

// reviewWorkflow lets a review start the comment jobs on GitHub.
func (p *pipeline) reviewWorkflow() ([]File, error) {
	if !p.GitHub() || p.Server() {
		return nil, nil
	}
	text, err := p.render("review")
	return []File{{path.Join(path.Dir(p.Path), reviewFile), text}}, err
}
