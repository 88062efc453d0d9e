package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	pullsPerRepo  = 5
	sweepInterval = 5 * time.Minute // the server's default
)

// fleet is a forge with many repositories and a server that gets none of their webhooks.
type fleet struct {
	*world

	kind  engine.ForgeKind
	pulls [][]*forgetest.Pull // by repository
	// warming renews the budget as it is used, so that the set-up never waits for a reset.
	warming bool
}

func (f *fleet) create(ctx context.Context, b *bench, repos int) (err error) {
	f.dir, err = b.tempDir("fleet")
	if err != nil {
		return err
	}
	f.state = filepath.Join(f.dir, "state")
	if err := os.Mkdir(f.state, 0o700); err != nil {
		return err
	}
	connection, err := f.startForge()
	if err != nil {
		return err
	}
	var names []string
	for i := range repos {
		if err := f.addRepo(fmt.Sprintf("infra-%d", i)); err != nil {
			return err
		}
		names = append(names, f.pulls[i][0].Repo.FullName())
	}
	planner, err := b.plannerIn(f.dir)
	if err != nil {
		return err
	}
	f.server, err = newServer(ctx, b.chant, filepath.Join(f.dir, "server"))
	if err != nil {
		return err
	}
	return f.server.configure(map[string]any{
		"repositories": names, "terraform": planner, "writablePaths": []string{f.state},
		"isolation": "none", "workers": pool, "sweepInterval": "24h", string(f.kind): connection,
	})
}

// startForge returns the forge's section of the server's configuration.
func (f *fleet) startForge() (connection map[string]any, err error) {
	start := forgetest.NewGitHub
	if f.kind == engine.GitLab {
		start = forgetest.NewGitLab
	}
	f.forge, err = start(forgetest.Options{Dir: filepath.Join(f.dir, "forge")})
	if err != nil {
		return nil, err
	}
	f.alice, f.bob = f.forge.User("alice"), f.forge.User("bob")
	f.forge.Org("acme")
	connection = map[string]any{"webhookSecrets": []string{secret}, "apiUrl": f.forge.APIURL(), "webUrl": f.forge.URL()}
	if f.kind == engine.GitLab {
		connection["token"] = f.forge.Token(f.forge.User("chant"))
		return connection, nil
	}
	f.app, err = f.forge.CreateApp(forgetest.AppOptions{Slug: "chant", Owner: "acme"})
	if err != nil {
		return nil, err
	}
	key := filepath.Join(f.dir, "app.pem")
	connection["appId"], connection["privateKey"] = f.app.ID, "file:"+key
	_, err = f.app.Install("acme")
	return connection, errors.Join(err, os.WriteFile(key, f.app.PrivateKeyPEM(), 0o600))
}

// addRepo adds a repository under the review rule, with a green tip and open pull requests.
func (f *fleet) addRepo(name string) (err error) {
	f.repo, err = f.forge.CreateRepo("acme", name)
	if err != nil {
		return err
	}
	for _, u := range []*forgetest.User{f.alice, f.bob, f.forge.User("chant")} {
		f.repo.SetPermission(u, "maintain")
	}
	files, err := f.files("first")
	if err != nil {
		return err
	}
	files["chant.workspace.json"] = strings.Replace(declaration, `"applyOnMerge"`, `"requireReview": true, "applyOnMerge"`, 1)
	var tip string
	for _, commit := range []map[string]string{files, {"README.md": name}} {
		if tip, err = f.repo.Commit("main", commit, f.alice); err != nil {
			return err
		}
	}
	pulls := make([]*forgetest.Pull, pullsPerRepo)
	for i := range pulls {
		if pulls[i], err = f.change(branchName(i), branchName(i), 1); err != nil {
			return err
		}
	}
	f.pulls = append(f.pulls, pulls)
	_, err = f.repo.SetCheck(tip, "unit", "completed", "success")
	return err
}

// warm has every pull request planned and commented on, and the first of each repository approved.
func (f *fleet) warm(ctx context.Context) error {
	f.warming = true
	defer func() { f.warming = false }()
	if _, err := f.start(ctx); err != nil {
		return err
	}
	if err := errors.Join(f.swept(ctx), f.drain(ctx)); err != nil {
		return err
	}
	for _, pulls := range f.pulls {
		for _, pr := range pulls {
			if _, err := f.forge.As(f.bob).Comment(pr, "Ready for review."); err != nil {
				return err
			}
		}
		if _, err := f.forge.As(f.alice).Review(pulls[0], "APPROVE", approveCommand(pulls[0])); err != nil {
			return err
		}
	}
	// End one sweep before the hour, so that the measured hour starts without a valid ETag.
	const warmSweeps = 3
	f.forge.Pass(time.Hour - (warmSweeps+1)*sweepInterval)
	if err := f.sweeps(ctx, warmSweeps); err != nil {
		return err
	}
	for _, pulls := range f.pulls {
		for i, pr := range pulls {
			if !planned(pr) || shownApproved(pr) != (i == 0) {
				return fmt.Errorf("%s is not set up: %s: %w", pr.URL(), noteOf(pr), f.lastWords())
			}
		}
	}
	return nil
}

// sweeps stands in for the server's timer: it moves the forge's clock, queues the sweep job
// and waits for all the work that follows, n times.
func (f *fleet) sweeps(ctx context.Context, n int) (err error) {
	db, err := sql.Open("sqlite", "file:"+filepath.Join(f.stateDir(), "chant.db")+"?_pragma=busy_timeout(30000)")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	for range n {
		f.forge.Pass(sweepInterval)
		if _, err := db.ExecContext(ctx, "INSERT INTO river_job (kind) VALUES ('sweep')"); err != nil {
			return err
		}
		if err := f.drain(ctx); err != nil {
			return err
		}
	}
	return nil
}

// drain waits until the server is idle, like quiet, but polls less often.
func (f *fleet) drain(ctx context.Context) error {
	return f.await(ctx, "the server to have nothing to do", func() (bool, error) {
		time.Sleep(100 * time.Millisecond)
		if used := f.forge.Usage(); f.warming && used.REST+used.GraphQL > 2000 {
			f.renewBudget()
		}
		if err := f.forge.Quiesce(ctx); err != nil {
			return false, err
		}
		left, err := f.left(ctx)
		return left == 0, err
	})
}

func (f *fleet) renewBudget() {
	f.forge.SetBudget(5000)
	f.forge.ResetCounts()
}

func noteOf(pr *forgetest.Pull) string {
	note, _ := pr.Repo.CommentWith(pr.Number, "<!-- chant-pr:") // empty if there is no note
	return note.Body
}

var approvePattern = regexp.MustCompile(`(?m)^chant approve .*$`)

func approveCommand(pr *forgetest.Pull) string { return approvePattern.FindString(noteOf(pr)) }
func shownApproved(pr *forgetest.Pull) bool    { return strings.Contains(noteOf(pr), "Approved by") }
func planned(pr *forgetest.Pull) bool {
	return pr.Repo.Status(pr.Head(), "chant/plan").State == "success"
}
