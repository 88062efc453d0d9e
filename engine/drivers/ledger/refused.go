package ledger

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
)

// replaceable returns the files that have a replacement under another path.
func replaceable(files []File) []File {
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.Instead == nil || f.Instead.Path == f.Path })
}

func hasReplacement(d decision) bool {
	return slices.ContainsFunc(d.files, func(f File) bool { return f.Instead != nil })
}

// writeOrReplace writes the files of a group of updates. If the remote refuses the push, it tries again with each
// File.Instead. It does so before storing a refused commit locally, because every later push would include that commit.
func (l *Ledger) writeOrReplace(ctx context.Context, at state, base *Snapshot, decisions []decision, files map[string][]byte, message string) (_ Written, replaced bool, _ error) {
	if !slices.ContainsFunc(decisions, hasReplacement) {
		written, err := l.write(ctx, at, base, files, message)
		return written, false, err
	}
	trial := at
	trial.mustPush = true
	written, refusal := l.write(ctx, trial, base, files, message)
	if _, refused := git.Forbidden(refusal); !refused {
		return written, false, refusal
	}
	var others []File
	for _, d := range decisions {
		for _, f := range d.files {
			if f.Instead != nil {
				f = *f.Instead
			}
			others = append(others, f)
		}
	}
	reduced, err := base.after(others)
	if err == nil {
		written, err = l.write(ctx, trial, base, reduced, message)
	}
	if _, refused := git.Forbidden(err); !refused || l.clone.Owned() {
		return written, true, err
	}
	// The remote refuses the replacements too, so a user's checkout stores the original files locally.
	written, err = l.write(ctx, at, base, files, message)
	return written, false, err
}

// restore writes the original files after their replacements, and halves the list to find those that the remote accepts.
// A failure is harmless, because the replacements are on the ledger.
func (l *Ledger) restore(ctx context.Context, message string, files []File, written Written) Written {
	end := l.submit(ctx, message, func(*Snapshot) ([]File, error) { return files, nil }, true, git.Move{})
	if end.err != nil {
		return written
	}
	if end.written.Pushed {
		written.Tip = end.written.Tip
	}
	if half := len(end.replaced) / 2; half > 0 {
		return l.restore(ctx, message, files[half:], l.restore(ctx, message, files[:half], written))
	}
	return written
}
