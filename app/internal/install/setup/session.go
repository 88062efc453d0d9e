package setup

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/server/subpath"
)

// lifetime limits a link, and the browser session that it starts.
const lifetime = 24 * time.Hour

const cookieName = "chant_setup"

// session is an unfinished setup. One browser at a time has it.
type session struct {
	Link        string    `json:"link"` // empty once used
	LinkExpires time.Time `json:"linkExpires"`
	UsedLink    string    `json:"usedLink"`

	Cookie  string    `json:"cookie"`
	Expires time.Time `json:"expires"`
	CSRF    string    `json:"csrf"`
	// State ties GitHub's redirect to the manifest that was sent.
	State string `json:"state"`

	Draft Settings `json:"draft"`
	// Revision counts the edits of the draft's credentials.
	Revision int `json:"revision"`
	// Pending is the forge that the user chose. It replaces the draft's once it has credentials.
	Pending Forge `json:"pending"`
	// Again reports that an earlier setup has finished.
	Again bool `json:"again,omitempty"`
	// Scans are those that the page showed last.
	Scans scans `json:"scans,omitempty"`
}

// Link opens the pages and returns the path of a one-time link. It reuses an unused link, so
// that replicas print the same one, and keeps what an interrupted setup has collected.
func (s Store) Link(ctx context.Context, now time.Time) (string, error) {
	stored, _, err := read[Settings](ctx, s, settingsRow)
	if err != nil {
		return "", err
	}
	v, found, err := read[session](ctx, s, sessionRow)
	if err != nil {
		return "", err
	}
	if !found {
		v.Draft = stored
		v.Again = stored.Forge.connected()
	}
	if v.Link == "" || !now.Before(v.LinkExpires) {
		v.Link = rand.Text()
	}
	v.LinkExpires = now.Add(lifetime)
	return "/setup?token=" + v.Link, s.saveSession(ctx, v)
}

// Invitation tells the operator where to open a link.
func Invitation(externalURL, listen, path string) string {
	host, port, _ := net.SplitHostPort(listen)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	local := "http://" + net.JoinHostPort(host, port)
	const intro = "Open this link to set up chant. It works once, within 24 hours:\n\n    "
	if externalURL == "" || externalURL == local {
		return intro + local + path + "\n\nFrom another machine, use the server's public address in place of " + local + ".\n"
	}
	return intro + externalURL + path + "\n\nOn the server itself, " + local + " works too.\n"
}

func same(given, want string) bool {
	return want != "" && subtle.ConstantTimeCompare([]byte(given), []byte(want)) == 1
}

func (v *session) heldBy(r *http.Request, now time.Time) bool {
	cookie, err := r.Cookie(cookieName)
	return err == nil && same(cookie.Value, v.Cookie) && now.Before(v.Expires)
}

// redeem exchanges the link for a cookie, which ends any other browser's session.
func (v *session) redeem(w http.ResponseWriter, r *http.Request, token string, now time.Time) error {
	switch {
	case same(token, v.UsedLink) && v.heldBy(r, now):
		return nil
	case same(token, v.UsedLink):
		return errors.New("this link was already used")
	case !same(token, v.Link):
		return errors.New("this link is not valid")
	case !now.Before(v.LinkExpires):
		return errors.New("this link has expired")
	}
	v.UsedLink, v.Link = v.Link, ""
	v.Cookie, v.CSRF, v.State, v.Expires = rand.Text(), rand.Text(), rand.Text(), now.Add(lifetime)
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // setup must also work over plain HTTP on loopback
		Name: cookieName, Value: v.Cookie, Path: subpath.Prefix(r) + "/setup", MaxAge: int(lifetime.Seconds()), HttpOnly: true,
		SameSite: http.SameSiteLaxMode, // GitHub redirects back here
		Secure:   strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https"),
	})
	return nil
}
