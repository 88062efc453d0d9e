package inventory

import "github.com/chant-bot/chant/sql/store"

// Branches returns the branches that the server reconciles, by the key of their repository.
func Branches(subjects []store.SubjectState) map[string][]string {
	branches := map[string][]string{}
	for _, subject := range subjects {
		if subject.Kind == store.SubjectBranch {
			branches[subject.RepoKey] = append(branches[subject.RepoKey], subject.Name)
		}
	}
	return branches
}
