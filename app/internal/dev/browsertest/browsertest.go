// Package browsertest drives a headless Chromium in tests. Only tests may import it.
package browsertest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// ScreenshotsVariable names the directory that Look writes to. Unset, nothing is written.
const ScreenshotsVariable = "TEST_SCREENSHOTS"

// Viewport widths, in CSS pixels.
const (
	Desktop = 1280
	Phone   = 375
)

const (
	height = 800
	// timeout limits one action. A browser is slow on a busy machine.
	timeout = 90 * time.Second
)

// Browser is one tab with a new profile. Its methods fail the test on an error.
type Browser struct {
	t   testing.TB
	tab context.Context //nolint:containedctx // chromedp identifies a tab by its context

	// Steps describes all that was done in the browser, apart from looking at it.
	Steps []string
}

// Start opens a browser at desktop width until the test ends. It can reach loopback addresses only.
func Start(t testing.TB) *Browser {
	t.Helper()
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(testenv.Program(t, "chromium")), chromedp.StartTimeout(timeout),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"),
	}
	for _, flag := range []string{
		"headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
		"disable-component-update", "disable-sync", "disable-dev-shm-usage", "no-proxy-server", "hide-scrollbars",
		"allow-insecure-localhost", // the certificate of httptest
	} {
		options = append(options, chromedp.Flag(flag, true))
	}
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	// Without a UserDataDir, chromedp makes a new profile and removes it after the browser exits.
	process, stop := chromedp.NewExecAllocator(context.WithoutCancel(t.Context()), options...)
	tab, closeTab := chromedp.NewContext(process)
	t.Cleanup(func() { closeTab(); stop() })
	// The first action starts the browser, which would end with that action's timeout.
	if err := chromedp.Do(tab, chromedp.EmulateViewport(Desktop, height)); err != nil {
		t.Fatalf("starting Chromium: %v", err)
	}
	return &Browser{t: t, tab: tab}
}

// Run runs any chromedp action as a step, and returns its result.
func Run[T any](b *Browser, what string, action chromedp.Action[T]) T {
	b.t.Helper()
	b.Steps = append(b.Steps, what)
	return run(b, what, action)
}

func run[T any](b *Browser, what string, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.tab, timeout)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	if err != nil {
		b.t.Fatalf("%s: %v\n%s", what, err, b.state())
	}
	return result
}

// state describes the current page for a failure message.
func (b *Browser) state() string {
	ctx, cancel := context.WithTimeout(b.tab, 5*time.Second)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](`location.href + "\n" + document.body.innerText`))
	return text
}

// Open loads a page.
func (b *Browser) Open(url string) {
	b.t.Helper()
	Run(b, "opening "+url, chromedp.Navigate(url))
}

// Fill replaces the value of the field that a CSS selector matches.
func (b *Browser) Fill(selector, value string) {
	b.t.Helper()
	Run(b, "filling in "+selector, chromedp.SetValue(chromedp.CSS(selector), value))
}

// Click clicks an element that does not load another page.
func (b *Browser) Click(selector string) {
	b.t.Helper()
	Run(b, "clicking "+selector, chromedp.Click(chromedp.CSS(selector)))
}

// Follow clicks a link or a submit button, and waits for the page that it loads.
func (b *Browser) Follow(selector string) {
	b.t.Helper()
	Run(b, "following "+selector, func(ctx context.Context, _ *chromedp.Target) (chromedp.Void, error) {
		_, err := chromedp.RunResponse(ctx, chromedp.Click(chromedp.CSS(selector)))
		return chromedp.Void{}, err
	})
}

// Back returns to the previous page, and waits for it.
func (b *Browser) Back() {
	b.t.Helper()
	Run(b, "going back", chromedp.NavigateBack())
}

// Evaluate returns the value of a script, or of the promise that it gives.
func Evaluate[T any](b *Browser, script string) T {
	b.t.Helper()
	return run(b, "running "+script, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
}

// Paste pastes the clipboard into the focused field.
func (b *Browser) Paste() {
	b.t.Helper()
	Run(b, "pasting", func(ctx context.Context, _ *chromedp.Target) (chromedp.Void, error) {
		_, err := chromedp.Call(ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Commands: []string{"paste"}})
		return chromedp.Void{}, err
	})
}

// URL returns the address of the current page.
func (b *Browser) URL() string {
	b.t.Helper()
	return run(b, "reading the address", chromedp.Location())
}

// Cookies returns the name and the flags of each cookie that the current page gets.
func (b *Browser) Cookies() (cookies []string) {
	b.t.Helper()
	found := run(b, "reading the cookies", func(ctx context.Context, _ *chromedp.Target) (network.GetCookiesResult, error) {
		return chromedp.Call(ctx, network.GetCookies, network.GetCookiesParams{})
	})
	for _, c := range found.Cookies {
		cookie := http.Cookie{Name: c.Name, Secure: c.Secure, HttpOnly: c.HTTPOnly} //nolint:gosec // it is only printed
		cookies = append(cookies, cookie.String())
	}
	return cookies
}

// Text returns the visible text of the current page.
func (b *Browser) Text() string {
	b.t.Helper()
	return run(b, "reading the page", chromedp.Evaluate[string]("document.body.innerText"))
}

// WaitText waits until the page shows text. The page may update or reload meanwhile.
func (b *Browser) WaitText(text string) {
	b.t.Helper()
	run(b, fmt.Sprintf("waiting for %q", text), func(ctx context.Context, _ *chromedp.Target) (chromedp.Void, error) {
		for ctx.Err() == nil {
			// Evaluation fails during a navigation.
			if shown, _ := chromedp.Run(ctx, chromedp.Evaluate[string]("document.body.innerText")); strings.Contains(shown, text) {
				return chromedp.Void{}, nil
			}
			time.Sleep(100 * time.Millisecond)
		}
		return chromedp.Void{}, ctx.Err()
	})
}

// smallControls lists the links and buttons that are too low for a finger.
const smallControls = `[...document.querySelectorAll("header a, button, summary, .review a, .primary")]
	.filter(e => e.offsetHeight > 0 && e.offsetHeight < (e.matches("header a") ? 44 : 32)).map(e => e.textContent)`

// Look fails the test if the page scrolls sideways at phone or desktop width, or has small controls on a phone. It writes
// NAME-phone.png and NAME-desktop.png. It leaves the browser at desktop width.
func (b *Browser) Look(name string) {
	b.t.Helper()
	for _, size := range []struct {
		name  string
		width int64
	}{{"phone", Phone}, {"desktop", Desktop}} {
		run(b, "resizing", chromedp.EmulateViewport(size.width, height))
		b.Screenshot(name + "-" + size.name)
		if width := run(b, "measuring", chromedp.Evaluate[int64]("document.documentElement.scrollWidth")); width > size.width {
			b.t.Errorf("%s is %d pixels wide on a %s of %d", name, width, size.name, size.width)
		}
		if small := run(b, "measuring", chromedp.Evaluate[[]string](smallControls)); size.width == Phone && len(small) > 0 {
			b.t.Errorf("%s has controls that are too small on a phone: %q", name, small)
		}
	}
	const cutOff = `[...document.querySelectorAll("table")].some(t => t.offsetWidth > t.parentElement.clientWidth)`
	if run(b, "measuring", chromedp.Evaluate[bool](cutOff)) {
		b.t.Errorf("a table of %s is cut off on a desktop", name)
	}
}

// Screenshot writes the whole page to NAME.png.
func (b *Browser) Screenshot(name string) {
	b.t.Helper()
	dir := os.Getenv(ScreenshotsVariable) //nolint:forbidigo // only tests run this
	if dir == "" {
		return
	}
	image := run(b, "taking a screenshot", chromedp.FullScreenshot(100))
	if err := os.MkdirAll(dir, 0o750); err != nil {
		b.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), image, 0o600); err != nil {
		b.t.Fatal(err)
	}
}
