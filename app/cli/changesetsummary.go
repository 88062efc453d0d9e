package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

// SummaryOptions are those of `chant change-set summary`. Summary checks them itself, because
// this command exits with 1 for every bad value.
type SummaryOptions struct {
	Format string `placeholder:"FORMAT" help:"text (default), json or markdown."`
	JSON   bool   `name:"json" help:"Same as --format json."`
	Limit  string `placeholder:"N" help:"Maximum length of the Markdown, in characters. Default: 65536, the size of a GitHub comment."`
	File   string `arg:"" optional:"" name:"document" help:"Change-set document; - is standard input."`
}

func (o SummaryOptions) check() (format string, limit int, err error) {
	format = "text"
	if o.JSON {
		format = "json"
	}
	format = cmp.Or(o.Format, format)
	limit, err = strconv.Atoi(cmp.Or(o.Limit, strconv.Itoa(note.Limit(engine.GitHub))))
	switch {
	case o.File == "":
		err = errors.New("name a change-set document, or - for standard input; `chant change-set compose` writes one")
	case !slices.Contains([]string{"text", "json", "markdown"}, format):
		err = fmt.Errorf("--format is %q; use text, json or markdown", format)
	case o.JSON && format != "json":
		err = fmt.Errorf("--json contradicts --format %s; remove one of them", format)
	case err != nil || limit < note.MinSummaryLimit:
		err = fmt.Errorf("--limit is %q; use a whole number of at least %d", o.Limit, note.MinSummaryLimit)
	}
	return format, limit, err
}

// Summary prints a document with its members grouped by change.
func Summary(h *Host, o SummaryOptions) error {
	format, limit, err := o.check()
	if err != nil {
		return err
	}
	data, err := h.input(o.File)
	if err != nil {
		return err
	}
	doc, err := changeset.Parse(data)
	if err != nil {
		return fmt.Errorf("%s: %w; want a document as `chant change-set compose` writes it", shownName(o.File), err)
	}
	if err := doc.Check(); errors.Is(err, changeset.ErrEdited) {
		h.out().warnf("%s: %v", shownName(o.File), err)
	} else if err != nil {
		return fmt.Errorf("%s: %w", shownName(o.File), err)
	}
	if o.Limit != "" && format != "markdown" {
		h.out().warnf("--limit has no effect without --format markdown")
	}
	switch s := summary.Of(doc); format {
	case "json":
		return h.out().json(s)
	case "markdown":
		_, err = io.WriteString(h.Stdout, note.SummaryMarkdown(s, limit))
	default:
		_, err = io.WriteString(h.Stdout, note.SummaryText(s))
	}
	return err
}
