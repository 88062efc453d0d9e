package cijob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine/drivers/lease"
)

// maxTries bounds the runs of a job that ends in an error instead of a report.
const maxTries = 5

// state is what a poller remembers. Losing it costs new plans, never an approval.
type state struct {
	Version int    `json:"version"`
	Project string `json:"member,omitempty"`
	Env     string `json:"env"`
	// Tip is the branch's tip when it was last recorded.
	Tip    string   `json:"tip"`
	Record progress `json:"record"`
	Apply  progress `json:"apply"`
	// Unfinished holds the options of the last apply, unless it succeeded.
	Unfinished *ApplyOptions      `json:"unfinished,omitempty"`
	Pulls      map[int]*pullState `json:"pulls"`
}

type pullState struct {
	Plan progress `json:"plan"`
	// Requested is the head for which a comment requested a plan.
	Requested string `json:"requested,omitempty"`
	// Seen identifies the pull request's state when its comments were read, at ReadAt.
	Seen   string    `json:"seen"`
	ReadAt time.Time `json:"readAt"`
}

// progress is how far one stage has come for one input, which Key identifies.
type progress struct {
	Key    string    `json:"key"`
	Tries  int       `json:"tries"`
	Failed bool      `json:"failed"`
	Next   time.Time `json:"next,omitzero"` // zero if it is not to be retried
}

func (j *progress) due(key string, now time.Time) bool {
	retryDue := !j.Next.IsZero() && !now.Before(j.Next)
	return j.Key != key || retryDue
}

func (p *Poller) statePath() string { return filepath.Join(p.Dir, "state.json") }

func (p *Poller) load() error {
	p.state = state{Version: 1}
	data, err := os.ReadFile(p.statePath())
	if err == nil {
		err = json.Unmarshal(data, &p.state)
	}
	if p.state.Version != 1 {
		err = fmt.Errorf("version %d is not supported", p.state.Version)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s: %w; delete the file to start again, which loses no approval", p.statePath(), err)
	}
	return nil
}

// PolledEnvs returns the environments of a workspace project that have a poller's state in a subdirectory of dir.
func PolledEnvs(dir, projectName string) []string {
	entries, _ := os.ReadDir(dir) // Open reports a directory that cannot be used
	var envs []string
	for _, e := range entries {
		p := Poller{Dir: filepath.Join(dir, e.Name())}
		if p.load() == nil && p.state.Env != "" && p.state.Project == projectName {
			envs = append(envs, p.state.Env)
		}
	}
	return envs
}

func (p *Poller) save() error {
	p.state.Project = p.Project
	p.state.Env = p.Env
	data, err := json.MarshalIndent(p.state, "", "  ")
	if err == nil {
		err = os.WriteFile(p.statePath()+".new", append(data, '\n'), 0o600)
	}
	if err == nil {
		err = os.Rename(p.statePath()+".new", p.statePath())
	}
	return err
}

// run runs a job, and schedules a retry if it ends without a report.
func (p *Poller) run(ctx context.Context, j *progress, key string, do func() error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if j.Key != key {
		*j = progress{Key: key}
	}
	// This is stored first, so that a crash counts as a failure that is due again.
	j.Tries++
	j.Failed = true
	j.Next = p.Now()
	if err := p.save(); err != nil {
		return err
	}
	err := do()
	_, held := errors.AsType[*lease.Held](err)
	j.Failed = err != nil
	interrupted := j.Failed && ctx.Err() != nil
	switch {
	case held || interrupted:
		j.Tries--
	case !j.Failed || errors.Is(err, ErrReported) || j.Tries >= maxTries:
		j.Next = time.Time{}
	default:
		j.Next = p.Now().Add(time.Minute << (j.Tries - 1))
	}
	if saveErr := p.save(); saveErr != nil {
		return saveErr
	}
	return err
}
