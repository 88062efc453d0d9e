package httpd

import (
	"errors"
	"net/http"
	"net/url"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
)

// signInPage offers each forge. After signing in, the user returns to the requested page.
func (a *access) signInPage(w http.ResponseWriter, r *http.Request, status int, why string) {
	next := r.URL.RequestURI()
	if r.Method != http.MethodGet || r.URL.Path == signin.CallbackPath {
		next = "/"
	}
	page := pages.SignIn{Frame: pages.Frame{Title: "Sign in", Notice: why, SignedOut: true}, Token: len(a.pagesToken) > 0}
	for _, p := range a.signIn.Providers {
		// The link is absolute because the callback needs a cookie of the external address.
		query := url.Values{"forge": {p.Instance.Host}, "next": {next}}
		page.Forges = append(page.Forges, pages.Link{Text: p.Instance.Host, URL: a.signIn.ExternalURL + "/auth/sign-in?" + query.Encode()})
	}
	a.out.render(w, r, status, page)
}

func (a *access) beginSignIn(w http.ResponseWriter, r *http.Request) {
	to, err := a.signIn.Begin(w, r.URL.Query().Get("forge"), r.URL.Query().Get("next"))
	if err != nil {
		to = "/" // the forge is not configured; the sign-in page lists those that are
	}
	http.Redirect(w, r, to, http.StatusSeeOther) //nolint:gosec,nolintlint // the host is a configured forge; gosec does not always report this
}

func (a *access) finishSignIn(w http.ResponseWriter, r *http.Request) {
	next, err := a.signIn.Finish(w, r)
	switch {
	case errors.Is(err, signin.ErrNoAttempt):
		a.signInPage(w, r, http.StatusBadRequest, "This sign-in was already used, took more than 10 minutes, or was started in another browser. Sign in again.")
	case errors.Is(err, signin.ErrDenied):
		a.signInPage(w, r, http.StatusForbidden, "You did not authorize chant on the forge, so you are not signed in.")
	case err != nil:
		a.log.Warn("sign-in failed; check clientId, clientSecret and the application's callback URL", "error", err)
		a.signInPage(w, r, http.StatusBadGateway, "The forge did not confirm your sign-in. Try again. If it fails again, the server log has the reason.")
	default:
		http.Redirect(w, r, next, http.StatusSeeOther)
	}
}

func (a *access) signOut(w http.ResponseWriter, r *http.Request) {
	if err := a.signIn.SignOut(w, r); err != nil {
		a.out.fail(w, r, err)
		return
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// signInOperator makes a browser ask for pages.token.
func (a *access) signInOperator(w http.ResponseWriter, r *http.Request) {
	if !a.isOperator(r) {
		a.askForToken(w, r)
		return
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
}
