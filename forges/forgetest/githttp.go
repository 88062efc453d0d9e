package forgetest

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// maxPush bounds a pack a client may send.
const maxPush = 256 << 20

// serveGit serves a repository over git's smart HTTP protocol.
// The password is any token the API takes.
func (f *Forge) serveGit(w http.ResponseWriter, r *http.Request) {
	parts := strings.SplitN(strings.TrimPrefix(r.URL.Path, "/"), "/", 3)
	if len(parts) < 3 {
		http.NotFound(w, r)
		return
	}
	service := parts[2]
	if service == "info/refs" {
		service = r.URL.Query().Get("service")
	}
	if service != "git-upload-pack" && service != "git-receive-pack" {
		http.NotFound(w, r)
		return
	}
	write := service == "git-receive-pack"
	if fault := f.Faults.take(r); fault != nil && fault.answer != nil {
		fault.answer(w, r)
		return
	}
	repo, by, status := f.gitCaller(r, parts[0], strings.TrimSuffix(parts[1], ".git"), write)
	switch {
	case status == http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", `Basic realm="forge"`)
		http.Error(w, "Authentication failed", status)
	case repo != nil && status != 0:
		http.Redirect(w, r, repo.GitURL()+"/"+parts[2]+"?"+r.URL.RawQuery, status)
	case status != 0:
		http.Error(w, http.StatusText(status), status)
	default:
		f.counts.add("GIT " + service + " " + strings.ReplaceAll(parts[2], "/", "-"))
		f.runGit(w, r, repo, by, service, parts[2] == "info/refs")
	}
}

// gitCaller authenticates and authorises; status 0 means go on.
func (f *Forge) gitCaller(r *http.Request, owner, name string, write bool) (*Repo, *grant, int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, password, ok := r.BasicAuth()
	if !ok {
		return nil, nil, http.StatusUnauthorized
	}
	g, err := f.grantOf(password)
	if err != nil {
		return nil, nil, http.StatusUnauthorized
	}
	repo := f.names[lower(owner, name)]
	if id, moved := f.moved[lower(owner, name)]; moved && repo == nil {
		return f.repos[id], nil, f.dialect.habits().gitMoved
	}
	c := &call{f: f, r: r, grant: g, repo: repo}
	need := "contents:read"
	if write {
		need = "contents:write"
	}
	switch {
	case repo == nil || !c.sees(repo):
		return nil, nil, http.StatusNotFound
	case !c.may(need):
		return nil, nil, http.StatusForbidden
	}
	return repo, g, 0
}

// runGit answers a request as git http-backend does, with one process instead of three.
func (f *Forge) runGit(w http.ResponseWriter, r *http.Request, repo *Repo, by *grant, service string, advertise bool) {
	body, err := readGitBody(w, r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, protocol := r.Context(), r.Header.Get("Git-Protocol")
	env := []string{"GIT_PROTOCOL=" + protocol}
	args := []string{strings.TrimPrefix(service, "git-"), "--stateless-rpc", "."}
	run := func() (string, error) {
		return f.gitEnv(context.WithoutCancel(ctx), repo.dir, bytes.NewReader(body), env, args...)
	}
	var out string
	kind := "result"
	switch {
	case advertise:
		kind = "advertisement"
		out, err = repo.query(ctx, "", env, slices.Insert(args, 1, "--advertise-refs")...)
		if line := "# service=" + service + "\n"; !strings.Contains(protocol, "version=2") {
			out = fmt.Sprintf("%04x%s0000%s", len(line)+4, line, out)
		}
	case service == "git-receive-pack":
		// The answer waits for the events, so that a test that pushes and then waits for them finds them.
		out, err = f.receivePack(r, repo, by, parsePush(body), run)
	case bytes.Contains(body, []byte("command=ls-refs")):
		out, err = repo.query(ctx, string(body), env, args...)
	default:
		out, err = run()
	}
	if err != nil && (out == "" || advertise) { // otherwise git's output has told the client
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/x-"+service+"-"+kind)
	_, _ = io.WriteString(w, out) // the client may be gone
}

// readGitBody reads a request. Git compresses large ones.
func readGitBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	body := http.MaxBytesReader(w, r.Body, maxPush)
	if r.Header.Get("Content-Encoding") != "gzip" {
		return io.ReadAll(body)
	}
	plain, err := gzip.NewReader(body)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(http.MaxBytesReader(w, plain, maxPush))
}

func (f *Forge) receivePack(r *http.Request, repo *Repo, by *grant, push pushRequest, run func() (string, error)) (string, error) {
	repo.pushing.Lock()
	defer repo.pushing.Unlock()
	reason, message, err := repo.checkPush(r.Context(), by, push)
	if err != nil {
		return "", err
	}
	if reason != "" {
		var refusal strings.Builder
		push.refuse(&refusal, reason, message)
		return refusal.String(), nil
	}
	out, gitErr := run()
	f.mu.Lock()
	defer f.mu.Unlock()
	err = repo.refsMoved(context.WithoutCancel(r.Context()), by.user)
	for name, object := range push.refs {
		if tag, ok := strings.CutPrefix(name, "refs/tags/"); ok && err == nil && repo.refs[name].object == object {
			err = repo.tagPushed(by.user, tag, repo.refs[name].commit, slices.Contains(push.options, "ci.skip"))
		}
	}
	if err != nil {
		return "", err
	}
	return out, gitErr
}
