package reconciling

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// The cached check lets a pull request's code run, so it must be used only once, and only for the same head.
func TestAHandoverIsValidOnceForItsHead(t *testing.T) {
	t.Parallel()
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "example.com"}, ID: 7}
	change := engine.Change{Number: 3, Head: "head", BaseBranch: "main"}
	wish := hosting.PlanRequest{Number: 3, Head: "head", BaseBranch: "main"}
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": []byte("1")}})
	known := looptest.Cloned(t, remote)
	gone(t, remote)
	other := repo
	other.ID = 8
	fetched := make(chan struct{})
	close(fetched)
	for name, tt := range map[string]struct {
		repo engine.Repo
		wish hosting.PlanRequest
		age  time.Duration
		want bool
	}{
		"that plan":                   {repo, wish, time.Second, true},
		"one that had to wait":        {repo, wish, handoverAge + time.Millisecond, false},
		"another head's":              {repo, hosting.PlanRequest{Number: 3, Head: "newer", BaseBranch: "main"}, 0, false},
		"another base branch's":       {repo, hosting.PlanRequest{Number: 3, Head: "head", BaseBranch: "release"}, 0, false},
		"another pull request's":      {repo, hosting.PlanRequest{Number: 4, Head: "head", BaseBranch: "main"}, 0, false},
		"another repository's":        {other, wish, 0, false},
		"one that a person asked for": {repo, hosting.PlanRequest{Number: 3, Head: "head", BaseBranch: "main", Again: true}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now := time.Now()
			s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: func() time.Time { return now.Add(tt.age) }}}}
			s.Cache.plannable.give(repo, 3, plannable{pullRead: pullRead{change: change}, head: fetched}, now)
			client := &repository.Client{Repo: tt.repo, Clone: known.Clone}
			if _, got := s.takePlan(t.Context(), client, tt.wish); got != tt.want || (client.FetchBranch(t.Context(), "main") == nil) != tt.want {
				t.Errorf("taken: %v, want %v", got, tt.want)
			}
			if _, twice := s.takePlan(t.Context(), client, tt.wish); twice && tt.want {
				t.Error("taken a second time")
			}
		})
	}
}

func TestAnUnusedHandoverIsDropped(t *testing.T) {
	t.Parallel()
	var h handovers[string]
	now := time.Now()
	for number := 1; number <= 3; number++ {
		h.give(engine.Repo{}, number, "head", now)
		now = now.Add(2 * handoverAge)
	}
	if len(h.pulls) != 1 {
		t.Errorf("%d are kept, want the last", len(h.pulls))
	}
}

// A webhook's head becomes an argument of git.
func TestOnlyACommitIsExpectedAsAHead(t *testing.T) {
	t.Parallel()
	for head, want := range map[string]bool{
		strings.Repeat("a", 40):  true,
		strings.Repeat("0f", 32): true,
		"":                       false,
		strings.Repeat("a", 39):  false,
		"--upload-pack=x":        false,
		strings.Repeat("a", 40) + ":refs/heads/main":    false,
		strings.Repeat("a", 40) + "\n":                  false,
		"refs/heads/" + strings.Repeat("a", 40-11) + "": false,
	} {
		s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now}}}
		s.Expect(engine.Repo{}, 1, head)
		if _, got := s.Cache.expected.take(engine.Repo{}, 1, time.Now()); got != want {
			t.Errorf("%q is expected: %v, want %v", head, got, want)
		}
	}
}
