package jobs

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/sqltest"
)

func TestWhatRunsBesideASuspect(t *testing.T) {
	t.Parallel()
	j := &Jobs{Runner: &Runner{}, DB: sqltest.Open(t), Log: slog.New(slog.DiscardHandler), Stage: &stage.Stage{Now: func() time.Time { return time.Unix(1000, 0) }}}
	var err error
	j.replica, err = queue.NewReplica(j.DB, j.Log)
	if err != nil {
		t.Fatal(err)
	}
	type outcome struct {
		kind, metadata string
		waits          time.Duration // zero if it runs
	}
	work := func(o outcome, then func()) {
		ran := false
		err := (&crashGuard{Jobs: j}).Work(t.Context(), &rivertype.JobRow{Kind: o.kind, Metadata: []byte(o.metadata)}, func(context.Context) error {
			ran = true
			then()
			return nil
		})
		if snooze, _ := errors.AsType[*river.JobSnoozeError](err); ran != (o.waits == 0) || !ran && (snooze == nil || snooze.Duration != o.waits) {
			t.Errorf("%+v: ran %v, %v", o, ran, err)
		}
	}
	work(outcome{"plan", `{"crashes": 2}`, 0}, func() {
		for _, o := range []outcome{
			{"plan", `{"crashes": 1}`, 0}, {"plan", `{"crashes": 2}`, lockWait}, {"apply", `{"crashes": 4}`, 0},
			{"drift", `{"crashes": 3}`, time.Hour}, {"drift", `{"crashes": 4, "asideAt": 3}`, 2 * time.Hour},
			{"drift", `{"crashes": 3, "asideAt": 3, "asideUntil": 1060}`, time.Minute},
		} {
			work(o, func() {})
		}
	})
	work(outcome{"drift", `{"crashes": 3, "asideAt": 3, "asideUntil": 999}`, 0}, func() {})
}
