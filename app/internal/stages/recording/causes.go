package recording

import (
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
)

// DiffLinks makes links to the forge's comparison page. A link is optional, so errors leave it out.
type DiffLinks struct {
	Client *repository.Client
	repo   string
}

// ChangedFiles describes the files that keep an approval from covering a member. It is zero without files.
func ChangedFiles(files []string, where, from, to string) record.Uncovered {
	const most = 5
	if len(files) == 0 {
		return record.Uncovered{}
	}
	names := "`" + strings.Join(files[:min(most, len(files))], "`, `") + "`"
	if len(files) > most {
		names += fmt.Sprintf(" and %d more", len(files)-most)
	}
	return record.Uncovered{Reason: names + " changed " + where, From: from, To: to}
}

// WithCause joins a reason and its cause into one message, with secrets redacted.
func WithCause(reason string, cause record.Uncovered) record.Uncovered {
	if cause.Reason != "" {
		reason += "; " + cause.Reason
	}
	cause.Reason = redact.Text(reason)
	return cause
}

// To returns the link to the diff that left a member uncovered, or "".
func (l *DiffLinks) To(ctx context.Context, u record.Uncovered) string {
	if u.From == "" || l.Client.Forge == nil {
		return ""
	}
	if l.repo == "" {
		_, info, err := l.Client.Forge.Repository(ctx, l.Client.Repo)
		l.repo = info.HTMLURL
		if err != nil || l.repo == "" {
			return ""
		}
	}
	page := "/compare/"
	dots := ".."
	if l.Client.Repo.Instance.Kind == engine.GitLab {
		page = "/-/compare/"
	}
	if linear, _ := l.Client.Clone.IsAncestor(ctx, u.From, u.To); linear {
		dots = "..."
	}
	return l.repo + page + u.From + dots + u.To
}
