//go:build e2e || soak

package gitea_test

import (
	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
)

// copyLine returns what the copy button puts on the clipboard, which must be the note's approve command for a green
// commit.
func (u pagesUser) copyLine(p pull, sha string) string {
	u.t.Helper()
	// Otherwise the button shows "Copied" for two seconds only.
	browsertest.Run(u.Browser, "stopping timers", chromedp.Evaluate[bool](`window.setTimeout = () => 0, true`))
	u.Click(".by-comment summary")
	u.Click(".copy-button")
	u.WaitText("Copied")
	browsertest.Run(u.Browser, "adding a field", chromedp.Evaluate[bool](`document.body.appendChild(document.createElement("textarea")).focus() ?? true`))
	u.Paste()
	pasted := browsertest.Run(u.Browser, "reading the field", chromedp.Value(chromedp.CSS("textarea")))
	if want := u.line(p, "green-"+sha[:12]); pasted != want {
		u.t.Fatalf("pasted %q, want %q", pasted, want)
	}
	return pasted
}
