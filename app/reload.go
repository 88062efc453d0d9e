package app

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/server/httpd"
)

// settingsPoll is how soon a replica notices that another one has stored new settings.
const settingsPoll = 3 * time.Second

// followSettings reloads when it is asked to, and when the setup pages have stored settings, until ctx is done.
func (l *lifecycle) followSettings(ctx context.Context) {
	tick := time.NewTicker(settingsPoll)
	defer tick.Stop()
	for {
		asked := false
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-l.saved:
		case <-l.Reload:
			asked = true
		}
		if !asked {
			if changed, err := l.storedChanged(ctx); err != nil || !changed {
				continue // readyz reports a database that is down
			}
		}
		if err := l.reload(ctx); err != nil && ctx.Err() == nil {
			l.refuse(err, asked)
		}
	}
}

// storedChanged reports whether the setup pages have other settings than the current service.
func (l *lifecycle) storedChanged(ctx context.Context) (bool, error) {
	c := l.inForce()
	if !usesSetup(c) {
		return false, nil
	}
	return setup.Store{DB: l.db, Config: c}.Changed(ctx)
}

// reload swaps the settings. With an error, the old ones stay.
func (l *lifecycle) reload(ctx context.Context) error {
	source := l.Source
	source.Running = l.inForce()
	c, err := setup.Load(ctx, source)
	if err != nil {
		return err
	}
	// Change the password first, because the database may already refuse the old one.
	if err := l.db.ChangePassword(ctx, c.DataSource()); err != nil {
		return under("databasePassword", err)
	}
	storedChanged, err := l.storedChanged(ctx)
	if err != nil {
		return err
	}
	// Only chant setup --reset returns a server to the setup pages.
	if c.NeedsSetup() && !source.Running.NeedsSetup() && !storedChanged {
		return errors.New("the settings have no forge any more, so the file may be cut off; complete it, or restart the server to use the setup page")
	}
	next, err := l.checkSettings(ctx, c)
	if err != nil {
		return err
	}
	wasConnected := isClosed(l.connected)
	if err := l.activate(ctx, next); err != nil {
		return err
	}
	l.refused.Store(nil)
	l.log.Info("reloaded the settings")
	if wasConnected && !c.NeedsSetup() {
		next.logServing(l.address)
		next.sweepNow(ctx)
	}
	return nil
}

// sweepNow finds new repositories, and shows new rules on open pull requests.
func (s *service) sweepNow(ctx context.Context) {
	if err := s.jobs.SweepAfterReload(ctx); err != nil && ctx.Err() == nil {
		s.log.WarnContext(ctx, "open pull requests show the new settings only after the next sweep", "error", err)
	}
}

// refuse reports a failed reload in the log and on the overview. Stored settings are tried at every poll, so their error
// is logged only once.
func (l *lifecycle) refuse(err error, asked bool) {
	if last := l.refused.Load(); !asked && last != nil && last.Reason == err.Error() {
		return
	}
	l.refused.Store(&httpd.RefusedReload{At: time.Now(), Reason: err.Error()})
	l.log.Error("the new settings cannot be used; continuing with the old ones", "error", err)
}
