package setup

import (
	"net/http"
	"time"
)

// resultLifetime is how long the last page can be asked for again.
const resultLifetime = 10 * time.Minute

// result is the last page of a finished setup. If the form is submitted twice, a browser shows only the second
// response, so that must have the new token too.
type result struct {
	Cookie  string    `json:"cookie"`
	CSRF    string    `json:"csrf"`
	Expires time.Time `json:"expires"`
	Done    *doneView `json:"done"`
}

func resultOf(v *session, done *doneView, now time.Time) result {
	return result{Cookie: v.Cookie, CSRF: v.CSRF, Expires: now.Add(resultLifetime), Done: done}
}

// repeatedBy reports whether a request is the form that finished the setup, from the same browser.
func (res result) repeatedBy(r *http.Request, now time.Time) bool {
	ended := session{Cookie: res.Cookie, Expires: res.Expires}
	return r.Method == http.MethodPost && ended.heldBy(r, now) && same(r.PostFormValue("csrf"), res.CSRF)
}

func (res result) page() view {
	return view{template: "done", Title: "chant is connected", Done: res.Done}
}

// closed answers a request while no setup is open.
func (p *Pages) closed(r *http.Request) (view, error) {
	last, _, err := read[result](r.Context(), p.Store, resultRow)
	if err != nil {
		return view{}, err
	}
	if last.repeatedBy(r, p.Now()) {
		return last.page(), nil
	}
	return view{template: "closed", Title: "Setup is closed", status: http.StatusGone}, nil
}
