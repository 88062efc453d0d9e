package signin

import (
	"net/http"
	"time"
)

const (
	// pressCookie has a hash of the page that a press leads to, until that page has confirmed it.
	pressCookie    = "chant-pressed"
	pressCookieAge = time.Minute
)

// MarkPress notes that this browser has pressed a button, and is sent to page.
func (s *Service) MarkPress(w http.ResponseWriter, user *User, page string) {
	s.setCookie(w, pressCookie, pressMark(user, page), pressCookieAge)
}

// TakePress reports whether a request is the first for the page of MarkPress.
func (s *Service) TakePress(w http.ResponseWriter, r *http.Request, user *User) bool {
	if s.cookie(r, pressCookie) != pressMark(user, r.URL.RequestURI()) {
		return false
	}
	s.setCookie(w, pressCookie, "", -time.Second)
	return true
}

func pressMark(user *User, page string) string { return derive("press of "+page, user.CSRF) }
