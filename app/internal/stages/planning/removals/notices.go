package removals

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// Notices tell reviewers that a removed root or step is destroyed, and with the code of which commit.
func Notices(r *scoping.Removal, p project.Project, name string) []string {
	notices := []string{fmt.Sprintf("%s %s is removed, so this plan destroys its resources with its code of %s; %s", r.Noun(), name, project.Short(r.Old.Checkout.Commit), AbandonHint(p, name))}
	if r.Unapplied != "" {
		notices = append(notices, fmt.Sprintf("the changes to %s %s up to %s have not applied, and the destroy does not use them", r.Noun(), name, project.Short(r.Unapplied)))
	}
	return notices
}

// AbandonHint tells how to keep the resources of a removed root.
func AbandonHint(p project.Project, root string) string {
	return "to leave them in place, " + snippet.In(deployable.ConfigFile(p), snippet.Set("terraform.abandon", snippet.Texts(root))).Add()
}

// MayBeRenamedError returns the error for a removed root whose state may now belong to another root.
func MayBeRenamedError(removed, successor string) error {
	return repository.Refusef("chant cannot tell whether root %s now has its state; if it does not, remove %s after %[1]s has applied", successor, removed)
}
