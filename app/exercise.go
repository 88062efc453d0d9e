package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/exercise"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/snippet"
	"github.com/chant-bot/chant/sql/store"
)

// ExerciseOptions are the inputs of Exercise.
type ExerciseOptions struct {
	// Repository is a served repository with nothing but a README, or one that was exercised before.
	Repository string
	// Timeout limits each step, and is 10 minutes by default. Wait replaces it for the first webhook.
	Wait, Timeout time.Duration
	// Progress is told of each wait, including those for the operator. It is required.
	Progress func(text string)
}

// ExerciseReport has the result of every step that ran.
type ExerciseReport = exercise.Report

// howToServe repeats the present repositories, because a list in the file replaces that of the setup page.
func howToServe(c *config.Config, name string) string {
	if _, err := c.Named(name); err != nil {
		return err.Error()
	}
	if slices.Contains(c.StoredKeys(), "repositories") {
		return "add it through `chant setup`"
	}
	return snippet.Server(c.File()).Block(snippet.Set("repositories", snippet.Texts(append(slices.Clone(c.Repositories), name)...))).Add()
}

// Exercise takes one change through a scratch repository. The server must be running.
func Exercise(ctx context.Context, c *config.Config, o ExerciseOptions) (ExerciseReport, error) {
	repo, err := c.Named(o.Repository)
	if err != nil || !c.Allows(repo) {
		return ExerciseReport{}, fmt.Errorf("%s is not a served repository; %s", o.Repository, howToServe(c, o.Repository))
	}
	if c.Terraform == "none" {
		return ExerciseReport{}, errors.New("the exercise applies on the server, which has the setting terraform: none; install terraform or tofu, and remove that setting")
	}
	recorder := &exercise.Recorder{Next: direct(repo.Instance)}
	connections, err := connect(c, func(engine.Instance) http.RoundTripper { return recorder })
	if err != nil {
		return ExerciseReport{}, &config.Invalid{What: "connecting to the forge", Err: err}
	}
	db, err := openExisting(ctx, c)
	if err != nil {
		return ExerciseReport{}, fmt.Errorf("the exercise needs a running server: %w", err)
	}
	where := &sites{config: c, forges: connections, now: time.Now, db: db, settings: store.NewSettings(db)}
	e := exercise.Exercise{
		Config: c, Forge: connections.For, GitAuth: where.gitAuth, Deliveries: store.NewDeliveries(db), Recorder: recorder,
		Wait: o.Wait, Timeout: cmp.Or(o.Timeout, 10*time.Minute), Progress: o.Progress, AddWebhook: where.addWebhook,
	}
	report, err := e.Run(ctx, o.Repository)
	return report, errors.Join(err, db.Close())
}
