package decode

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks"
)

// Missing is the error of a delivery without a member its event always has.
func Missing(d webhooks.Delivery, member string) error {
	return fmt.Errorf("a %s delivery without %s", d.Event, member)
}

// Moved returns the event of a pull request that was opened, pushed to or retargeted. from is the ID of the head's
// repository. The head of a fork is left out.
func Moved(d webhooks.Delivery, number int, head string, from int64) (engine.Event, error) {
	if from != d.Repo.ID {
		head = ""
	}
	return engine.ChangeUpdated{Repo: d.Repo, Number: number, Head: head}, nil
}

// Unused returns the engine.Ignored event for an action that chant does not use.
func Unused(d webhooks.Delivery, why string) (engine.Event, error) {
	return engine.Ignored{Reason: strings.TrimSpace(d.Event+" "+d.Action) + ": " + why}, nil
}

// UnusedEvent returns the engine.Ignored event for a kind of webhook that chant does not use.
func UnusedEvent(d webhooks.Delivery) (engine.Event, error) {
	return engine.Ignored{Reason: fmt.Sprintf("event %s is not used", d.Event)}, nil
}

// Pushed returns the event of a push to a full ref name. A tag's event has no commit, because after may be the object of
// an annotated tag.
func Pushed(d webhooks.Delivery, ref, before, after string) (engine.Event, error) {
	if branch, ok := strings.CutPrefix(ref, "refs/heads/"); ok {
		return engine.BranchPushed{Repo: d.Repo, Branch: branch, Before: before, After: after}, nil
	}
	if tag, ok := strings.CutPrefix(ref, "refs/tags/"); ok {
		return engine.TagChanged{Repo: d.Repo, Name: tag}, nil
	}
	if ref == "" {
		return nil, Missing(d, "ref")
	}
	return Unused(d, "neither a branch nor a tag")
}
