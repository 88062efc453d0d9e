// Package giteatest runs a real Gitea on loopback for slow tests, and calls its API as its users would.
package giteatest

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"
)

// Admin is the account that administers the server.
const Admin = "boss"

// password is everybody's.
const password = "secret-secret"

// Server is a real Gitea. It delivers the webhooks of a request or a push before it responds.
type Server struct {
	URL string // without a slash at its end

	tokens sync.Map // by login
}

// Object is one JSON object.
type Object = map[string]any

// Start runs a Gitea that has Admin and some more users, until the test ends. It may post
// webhooks to loopback.
func Start(t testing.TB, users ...string) *Server {
	t.Helper()
	var own Shared
	t.Cleanup(own.Stop)
	return own.Get(t, users...)
}

// Output runs a command and returns what it prints.
func Output(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s%s", cmd.Args, err, out, stderr.Bytes())
	}
	return string(out)
}

// patience is how long anything may take on a machine that is busy.
const patience = 5 * time.Minute

// Eventually waits for what a server does in the background.
func Eventually(t testing.TB, what string, done func() bool) {
	t.Helper()
	// Polling slows down, so that it does not take the CPU from what it waits for.
	for start := time.Now(); time.Since(start) < patience; time.Sleep(min(50*time.Millisecond+time.Since(start)/10, time.Second)) {
		if done() {
			return
		}
	}
	t.Fatalf("waited %s for %s", patience, what)
}

// AddUser makes a user, and a token for it that may do anything the user may.
func (s *Server) AddUser(t testing.TB, login string) {
	t.Helper()
	s.Do(t, Admin, "POST", "admin/users", Object{"username": login, "password": password, "email": login + "@example.com", "must_change_password": false}, nil)
	s.tokens.Store(login, s.Token(t, login, "all"))
}

// tokenOf returns "" for an unknown user.
func (s *Server) tokenOf(login string) string {
	stored, _ := s.tokens.Load(login)
	token, _ := stored.(string)
	return token
}

// Token makes a token of a user with some scopes.
func (s *Server) Token(t testing.TB, login string, scopes ...string) string {
	t.Helper()
	var made struct{ SHA1 string }
	if err := s.Try(t, login, "POST", "users/"+login+"/tokens", Object{"name": rand.Text(), "scopes": scopes}, &made); err != nil {
		t.Fatal(err)
	}
	return made.SHA1
}

// Remote is the address a user clones from and pushes to.
func (s *Server) Remote(login, path string) string {
	return strings.Replace(s.URL, "://", "://"+url.UserPassword(login, s.tokenOf(login)).String()+"@", 1) + "/" + path + ".git"
}

// Do sends one request to the API as a user, and decodes the answer into `into`
// unless that is nil.
func (s *Server) Do(t testing.TB, login, method, path string, body, into any) {
	t.Helper()
	if err := s.Try(t, login, method, path, body, into); err != nil {
		t.Fatal(err)
	}
}

// Try is Do where the server may refuse.
func (s *Server) Try(t testing.TB, login, method, path string, body, into any) error {
	t.Helper()
	// Gitea checks the password much faster than a token.
	return s.send(t, "Basic "+base64.StdEncoding.EncodeToString([]byte(login+":"+password)), method, path, body, into)
}

// Merge merges a pull request of owner/name. Gitea checks for conflicts in the background
// after each push, so Merge waits while Gitea asks it to.
func (s *Server) Merge(t testing.TB, login, repo string, number int, options Object) (err error) {
	t.Helper()
	Eventually(t, "the check for conflicts", func() bool {
		err = s.Try(t, login, "POST", fmt.Sprintf("repos/%s/pulls/%d/merge", repo, number), options, nil)
		return err == nil || !strings.Contains(err.Error(), "try again later")
	})
	return err
}

func (s *Server) send(t testing.TB, authorization, method, path string, body, into any) error {
	t.Helper()
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+"/api/v1/"+path, bytes.NewReader(data))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", authorization)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %d %s", method, path, resp.StatusCode, answer)
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(answer, into)
}
