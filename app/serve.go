package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/server/subpath"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/sql/store"
)

// ServeOptions are the inputs of Serve.
type ServeOptions struct {
	Source  config.ServerSource
	Version string
	// Output gets the log and the setup link.
	Output io.Writer
	// Reload makes the server read its settings again. It may be nil.
	Reload <-chan os.Signal
}

// Serve runs the server until ctx is done. Without a forge it serves the setup pages first.
// Whenever they store new settings, and on a reload, it swaps the settings while it runs.
func Serve(ctx context.Context, o ServeOptions) error {
	o.Source.AllowSetup = true
	c, err := setup.Load(ctx, o.Source)
	if err != nil {
		return err
	}
	l := &lifecycle{ServeOptions: o, saved: make(chan struct{}, 1)}
	l.Server = newServer(o.Version, slog.New(slog.NewTextHandler(o.Output, &slog.HandlerOptions{Level: &l.level})))
	l.level.Set(c.Level())
	first, err := l.checkSettings(ctx, c)
	if err != nil {
		return err
	}
	if err := l.open(ctx, c); err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", c.Listen)
	if err != nil {
		return errors.Join(fmt.Errorf("listening: %w", err), l.release())
	}
	defer listener.Close()
	l.address = listener.Addr().String()
	if err := l.activate(ctx, first); err != nil {
		return errors.Join(err, l.release())
	}
	return l.run(ctx, listener, l.followSettings)
}

// lifecycle is a server that can load its settings again.
type lifecycle struct {
	ServeOptions
	*Server

	level   slog.LevelVar
	address string
	saved   chan struct{}
}

// checkSettings accepts settings without a forge, for the setup pages.
func (l *lifecycle) checkSettings(ctx context.Context, c *config.Config) (*service, error) {
	if c.NeedsSetup() {
		return l.check(ctx, c, nil)
	}
	return l.check(ctx, c, l.counted)
}

// activate wires a service and makes it the current one. With an error, nothing has changed.
func (l *lifecycle) activate(ctx context.Context, next *service) error {
	c := next.config
	invitation, err := l.wireWithSetup(ctx, next)
	if err != nil {
		return err
	}
	if err := l.use(ctx, next); err != nil {
		return err
	}
	l.level.Set(c.Level())
	for _, text := range c.Notes() {
		l.log.Warn(text)
	}
	if c.NeedsSetup() {
		l.log.Info("waiting for setup", "address", l.address, "terraform", c.Terraform, "state", c.StateDir)
		fmt.Fprintln(l.Output, "\n"+invitation)
	}
	return nil
}

// wireWithSetup wires a service, and adds the setup pages if the forge's settings come from them. Before the setup, it
// serves only those pages and the health endpoints, and returns the text that invites the operator to them.
func (l *lifecycle) wireWithSetup(ctx context.Context, next *service) (invitation string, err error) {
	stored := setup.Store{DB: l.db, Config: next.config}
	if next.config.NeedsSetup() {
		next.handler = l.beforeSetup(next, stored.Changed)
		invitation, err = invite(ctx, stored, l.address)
	} else {
		err = next.wire(ctx)
	}
	if err == nil && usesSetup(next.config) {
		next.handler, err = l.pages(ctx, stored, next.handler)
	}
	return invitation, err
}

func usesSetup(c *config.Config) bool { return c.NeedsSetup() || len(c.StoredKeys()) > 0 }

// invite says where to open the setup pages.
func invite(ctx context.Context, stored setup.Store, address string) (string, error) {
	if !layoutOf(stored.Config).Serves() {
		return "No forge is connected. This worker starts once the setup is finished on the server, which must have the same setupKey.\n", nil
	}
	link, err := stored.Link(ctx, time.Now())
	return setup.Invitation(stored.Config.ExternalURL, address, link), err
}

// beforeSetup returns the handler for a server without a forge. It reports ready, so that a load balancer routes to the
// setup pages.
func (l *lifecycle) beforeSetup(s *service, saved func(context.Context) (bool, error)) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := s.ready(r.Context()); err != nil {
			l.log.Warn("not ready", "error", err)
			http.Error(w, "not ready; see the server log", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready for setup")
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		// The last setup page links here, and a click can arrive before the new settings are in force.
		if starting, err := saved(r.Context()); err == nil && starting && r.URL.Path == "/" {
			time.Sleep(time.Second)
			w.Header().Set("Connection", "close")
			http.Redirect(w, r, "/", http.StatusSeeOther)
			return
		}
		http.Error(w, "chant is not set up yet: open the link in the server's log, or run chant setup to print it", http.StatusServiceUnavailable)
	})
	return mux
}

func (l *lifecycle) pages(ctx context.Context, stored setup.Store, next http.Handler) (http.Handler, error) {
	if err := keyIsPrivate(ctx, stored.Config); err != nil {
		return nil, err
	}
	if !layoutOf(stored.Config).Serves() {
		return next, nil
	}
	source := l.Source
	source.Running = stored.Config // the pages must not save what the reload would refuse
	pages := &setup.Pages{
		Store: stored, Source: source, Log: l.log, Now: time.Now,
		Ready: func() error { return prerequisites(stored.Config) },
		Check: func(c *config.Config) error {
			_, _, err := preflight(ctx, c, direct)
			return err
		},
		Saved: func() {
			select {
			case l.saved <- struct{}{}:
			default:
			}
		},
	}
	handler, err := pages.Handler(next)
	if err != nil {
		return nil, err
	}
	return subpath.Handler(stored.Config.ExternalURL, handler), nil
}

// keyIsPrivate refuses a key file that code in the sandbox can read.
func keyIsPrivate(ctx context.Context, c *config.Config) error {
	if c.Isolation == exec.WallNone || c.SetupKeyFile() == "" {
		return nil
	}
	sandbox, err := exec.DetectWall(ctx, c.Isolation)
	if err != nil {
		return err
	}
	exposed, err := exec.Readable(ctx, sandbox, c.WritablePaths, []string{c.SetupKeyFile()})
	if err == nil && len(exposed) > 0 {
		return fmt.Errorf("setupKey: pull request code could read %s; move it out of /usr and writablePaths, and give it mode 600", exposed[0])
	}
	return err
}

// SetupLink reopens the setup pages of a server and says where to open them. With reset, it
// first discards the stored settings.
func SetupLink(ctx context.Context, src config.ServerSource, reset bool) (invitation string, err error) {
	src.AllowSetup = true
	var c *config.Config
	if reset {
		c, err = config.Load(src) // the stored settings may be unreadable
	} else {
		c, err = setup.Load(ctx, src)
	}
	if err != nil {
		return "", err
	}
	inFile := !c.NeedsSetup() && len(c.StoredKeys()) == 0
	if inFile && !reset {
		return "", errors.New("the forge is configured in the file, environment or flags; change it there, or remove it to use the setup page")
	}
	var db *store.DB
	if db, err = openExisting(ctx, c); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	stored, said := setup.Store{DB: db, Config: c}, ""
	if reset {
		said = "Discarded the stored settings.\n"
		if err := stored.Reset(ctx); err != nil || inFile {
			return said, err
		}
	}
	link, err := stored.Link(ctx, time.Now())
	return said + setup.Invitation(c.ExternalURL, c.Listen, link), err
}
