package demo

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

// gist matches the heading of a note, and why an approval does not cover a root.
var gist = regexp.MustCompile(`(?m)^(?:###|-) (chant:.*|\S+ is not covered: .*)$`)

// tells waits until the note contains words, and then prints said. It shows the whole note, or else the lines that gist
// matches.
func (p *play) tells(ctx context.Context, pr *forgetest.Pull, said, words string) error {
	text, err := p.awaitOneNote(ctx, pr, words)
	if err != nil {
		return err
	}
	p.say("%s", said)
	if p.quote(text) {
		return nil
	}
	for _, line := range gist.FindAllStringSubmatch(text, -1) {
		fmt.Fprintf(p.Out, "    > %s\n", line[1])
	}
	return nil
}

// awaitOneNote returns the combined note, as it was when it had the words.
func (p *play) awaitOneNote(ctx context.Context, pr *forgetest.Pull, words string) (text string, err error) {
	err = Await(ctx, fmt.Sprintf("%q in the note of #%d", words, pr.Number), func() (bool, error) {
		text = p.noteWith(pr, note.PullMarker)
		return strings.Contains(text, words), p.failedStatus(pr.Head())
	})
	if err != nil {
		return "", fmt.Errorf("%w; the note reads\n%s", err, text)
	}
	return text, nil
}

// awaitStage waits until the status of a stage has the words.
func (p *play) awaitStage(ctx context.Context, pr *forgetest.Pull, stage, words string) error {
	name := project.Context(stage, "", "", false)
	var status forgetest.Status
	err := Await(ctx, fmt.Sprintf("%q in %s of #%d", words, name, pr.Number), func() (bool, error) {
		status = p.Repo.Status(pr.Head(), name)
		return strings.Contains(status.Description, words), p.failedStatus(pr.Head())
	})
	if err != nil {
		return fmt.Errorf("%w; it reads %q", err, status.Description)
	}
	return nil
}

func (p *play) failedStatus(sha string) error {
	for _, s := range p.Repo.Statuses(sha) {
		if s.State == "failure" || s.State == "error" {
			return fmt.Errorf("%s failed: %s", s.Context, s.Description)
		}
	}
	return nil
}
