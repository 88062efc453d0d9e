package rootstate

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/record"
)

func TestWhenAStoppedApplyIsDue(t *testing.T) {
	t.Parallel()
	now, seen := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), Approval{ID: "seen"}
	waiting := record.Stop{Cause: record.After, By: "dev", Merges: []string{"c1"}, Until: now.Add(time.Minute)}
	dev := func(ago time.Duration) Chain {
		return Chain{{Name: "dev", Wait: time.Hour, Applied: map[string]time.Time{"c1": now.Add(-ago)}}}
	}
	for name, tt := range map[string]struct {
		stop     record.Stop
		frozen   bool
		approval Approval
		earlier  Chain
		want     bool
	}{
		"nothing is new":               {stop: record.Stop{Cause: record.Failed}, approval: seen},
		"an approval of the root":      {stop: record.Stop{Cause: record.NotApproved}, approval: Approval{ID: "new", Roots: []string{"app"}}, want: true},
		"an approval of another root":  {stop: record.Stop{Cause: record.NotApproved}, approval: Approval{ID: "new", Roots: []string{"dns"}}},
		"an approval of unknown roots": {stop: record.Stop{Cause: record.NotApproved}, approval: Approval{ID: "new"}, want: true},
		"still frozen":                 {stop: record.Stop{Cause: record.Frozen}, frozen: true, approval: seen},
		"no longer frozen":             {stop: record.Stop{Cause: record.Frozen}, approval: seen, want: true},
		"still waiting":                {stop: waiting, approval: seen, earlier: dev(59 * time.Minute)},
		"the wait has ended":           {stop: waiting, approval: seen, earlier: dev(time.Hour), want: true},
		"the wait has begun":           {stop: record.Stop{Cause: record.After, By: "dev", Merges: []string{"c1"}}, approval: seen, earlier: dev(0), want: true},
		"after was removed":            {stop: waiting, approval: seen, want: true},
	} {
		env := Env{Attempt: &record.Attempt{Commit: "c1"}, Holds: record.Holds{Commit: "c1", Seen: []string{seen.ID}, Stopped: Stops{"app": tt.stop}}}
		if tt.frozen {
			env.Holds.Add(record.Hold{Cause: record.Frozen})
		}
		news := env.News("c1", []Approval{tt.approval}, tt.earlier, now)
		if server, job := news.Resumes(true), env.Due(news, nil).Due(); server != tt.want || job != tt.want {
			t.Errorf("%s: due on a server %v and in a job %v, want %v", name, server, job, tt.want)
		}
		if env.Due(news, new(news.Mark())).Due() {
			t.Errorf("%s: a second job is due for the same news", name)
		}
		if !env.Due(news, new(RequestMark("c1"))).Due() {
			t.Errorf("%s: a request is not due", name)
		}
	}
}

func TestEachEndOfAStopIsNews(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	env, last := Env{Holds: record.Holds{Commit: "c1"}}, record.Mark{}
	for i, cause := range []record.Cause{record.After, record.Frozen, record.Frozen} {
		now, env.Holds.Stopped = now.Add(time.Minute), Stops{"app": {Cause: cause}}
		env.Holds.Act(record.FreezeAct{Ends: true, At: now})
		news := env.News("c1", nil, nil, now)
		if !env.Due(news, &last).Due() {
			t.Errorf("no job is due after the end of stop %d", i+1)
		}
		last = news.Mark()
	}
}
