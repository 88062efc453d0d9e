//go:build e2e || soak

package app

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

// ReleasedFile returns a file that a release has written. server/ has a database and the repositories that it served.
func ReleasedFile(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("../cmd/chant/testdata/released", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// UnpackReleasedDatabase copies the database of the release's server to a path.
func UnpackReleasedDatabase(t *testing.T, path string) {
	t.Helper()
	packed := ReleasedFile(t, "8deae10d/server/chant.db.gz")
	reader := forgetest.Must(gzip.NewReader(bytes.NewReader(packed)))
	if err := os.WriteFile(path, forgetest.Must(io.ReadAll(reader)), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FetchReleased fetches from one of that server's repositories into a bare one.
func FetchReleased(t *testing.T, name, into string, refspecs ...string) {
	t.Helper()
	bundle := filepath.Join(t.TempDir(), "bundle")
	if err := os.WriteFile(bundle, ReleasedFile(t, "8deae10d/server/"+name+".bundle"), 0o600); err != nil {
		t.Fatal(err)
	}
	gittest.Run(t, into, append([]string{"fetch", "-q", "--no-tags", bundle}, refspecs...)...)
}

// sealedLedger is a ledger of the release, opened with a key from the release's database.
type sealedLedger struct {
	t      *testing.T
	remote string
	client *repository.Client
}

// openSealed has no forge, so that only a seal can confirm an approval.
func openSealed(t *testing.T, name, keyOf string) sealedLedger {
	t.Helper()
	database := filepath.Join(t.TempDir(), "chant.db")
	UnpackReleasedDatabase(t, database)
	server := unwired(withRules(t, ""), nil, sqltest.OpenAt(t, database))
	where := forgetest.Must(server.wireSites(t.Context()))
	repos := forgetest.Must(where.repos.List(t.Context()))
	repo := repos[slices.IndexFunc(repos, func(r store.Repo) bool { return r.Name == keyOf })]
	repo.CloneURL = gittest.Bare(t)
	FetchReleased(t, name, repo.CloneURL, "refs/*:refs/*")
	opened := forgetest.Must(where.clones.get(t.Context(), repo, git.Auth{}))
	t.Cleanup(opened.clone.Close)
	client := &repository.Client{Repo: repo.Repo, Clone: opened.clone, Ledger: opened.ledger}
	return sealedLedger{t: t, remote: repo.CloneURL, client: repository.OnServer(client, where.serverOf(repo.Repo))}
}

func (l sealedLedger) git(args ...string) string {
	l.t.Helper()
	return strings.TrimSpace(gittest.Run(l.t, l.remote, args...))
}

func (l sealedLedger) unsealed() []git.Commit {
	snapshot := forgetest.Must(l.client.Ledger.Snapshot(l.t.Context()))
	return forgetest.Must(l.client.Ledger.Unsealed(l.t.Context(), "", snapshot.Tip()))
}

// resolutions returns all approvals and waivers.
func (l sealedLedger) resolutions() (all []gate.Record) {
	for file := range strings.FieldsSeq(l.git("ls-tree", "--name-only", "chant/lifecycle", "_gates/")) {
		lines, _ := gate.ParseFile([]byte(l.git("show", "chant/lifecycle:"+file)))
		all = append(all, lines...)
	}
	return slices.DeleteFunc(all, func(r gate.Record) bool { return !r.IsResolution() })
}

func (l sealedLedger) confirms(projectName string, r gate.Record) bool {
	approvers := l.client.Approvers(project.Env{Name: r.Environment}, nil)
	rule := project.ApprovalRule{Central: []project.CentralRule{{Name: "any"}}}
	confirmed := forgetest.Must(repository.ReadConfirmed(l.t.Context(), approvers, rule, projectName, []gate.Record{r}))
	return confirmed(r)
}

func TestReleasedSealsAreVerified(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		repo, neighbour string
		resolutions     int
	}{{"plain", "ruled", 10}, {"ruled", "other", 10}, {"other", "plain", 7}} {
		t.Run(c.repo, func(t *testing.T) {
			t.Parallel()
			own := openSealed(t, c.repo, c.repo)
			copied := openSealed(t, c.repo, c.neighbour)
			verifiesConfirmations(t, own, copied, c.resolutions)
			verifiesCommits(t, own, copied)
		})
	}
}

func verifiesConfirmations(t *testing.T, own, copied sealedLedger, want int) {
	t.Helper()
	resolutions := own.resolutions()
	if len(resolutions) != want {
		t.Fatalf("read %d approvals and waivers, want %d", len(resolutions), want)
	}
	alterations := map[string]func(*gate.Record){
		"approver": func(r *gate.Record) { r.ResolvedBy = "github@forge.invalid:bob" },
		"op":       func(r *gate.Record) { r.Op = "pr-99" },
		"sources":  func(r *gate.Record) { r.Sources = r.PlanDigest.String() },
		"finding":  func(r *gate.Record) { r.Waives = "0123456789abcdef" },
	}
	for _, r := range resolutions {
		if !own.confirms("", r) {
			t.Errorf("not confirmed: %s", r.Line())
		}
		if own.confirms("member", r) || copied.confirms("", r) {
			t.Errorf("confirmed in another member or repository: %s", r.Line())
		}
		for field, alter := range alterations {
			altered := r
			alter(&altered)
			if own.confirms("", altered) {
				t.Errorf("confirmed with another %s: %s", field, altered.Line())
			}
		}
	}
}

func verifiesCommits(t *testing.T, own, copied sealedLedger) {
	t.Helper()
	if unsealed := own.unsealed(); len(unsealed) > 0 {
		t.Fatalf("%d of the release's commits count as unsealed", len(unsealed))
	}
	commits := strings.Fields(own.git("rev-list", "chant/lifecycle"))
	if unsealed := copied.unsealed(); len(unsealed) != len(commits) {
		t.Errorf("in another repository, only %d of %d commits count as unsealed", len(unsealed), len(commits))
	}

	// This commit undoes the one before it, under the message and seal of the one whose tree it has.
	message := own.git("log", "-1", "--format=%B", commits[1])
	undone := own.git("commit-tree", commits[1]+"^{tree}", "-p", commits[0], "-m", message)
	own.git("update-ref", "refs/heads/chant/lifecycle", undone)
	if unsealed := own.unsealed(); len(unsealed) != 1 || unsealed[0].SHA != undone {
		t.Errorf("the unsealed commits are %v, want %s", unsealed, undone)
	}
}
