package httpd

import (
	"net/http"
	"strings"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/pages"
)

// inEnv builds the query for the buttons of an environment.
func inEnv(env string) commands.Press {
	return commands.Press{Freeze: commands.Freeze{Env: env}}
}

// freeze returns the form that freezes or unfreezes a root or an environment. query is that of the page.
func (o offered) freeze(name string, frozen bool, query string) (f pages.Freeze) {
	if !o.MayFreeze {
		return f
	}
	f.Button, f.Ends = o.button(actionFreeze, "Freeze "+name), frozen
	if frozen {
		f.Button = o.button(actionUnfreeze, "Unfreeze "+name)
	}
	f.Button.URL += query
	return f
}

func (o offered) freezeEnv(env, query string) pages.Freeze {
	f := o.freeze(env, o.Frozen != nil, query)
	if o.Frozen != nil {
		f.By, f.Reason = wording(o.repo.Instance).name(o.Frozen.By), o.Frozen.Reason
	}
	return f
}

func postedFreeze(r *http.Request, env, root string) commands.Freeze {
	return commands.Freeze{Env: env, Root: root, Reason: strings.TrimSpace(r.PostFormValue("reason")), Ends: chi.URLParam(r, "action") == actionUnfreeze}
}

// pressOnRoots freezes or unfreezes the root that the address names, or else its environment.
// A drift check is always of the environment.
func (h *buttons) pressOnRoots(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	repo, err := h.repos.Get(r.Context(), q.Get("repo"))
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	at, root := placeQuery(repo.Key(), q.Get("env"), q.Get("member")), q.Get("name")
	page := "/roots?" + at
	if root != "" {
		page = "/root?" + rootQuery(at, root)
	}
	p := commands.Press{URL: page}
	if chi.URLParam(r, "action") == actionDrift {
		p.Drift = commands.DriftCheck{Env: q.Get("env"), Project: q.Get("member")}
	} else {
		p.Freeze = postedFreeze(r, q.Get("env"), root)
	}
	h.press(w, r, repo, p)
}
