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
// Whenever they store new settings, and on a reload, it starts over with them on the same socket.
func Serve(ctx context.Context, o ServeOptions) error {
	o.Source.AllowSetup = true
	c, err := setup.Load(ctx, o.Source)
	if err != nil {
		return err
	}
	l := &lifecycle{ServeOptions: o, saved: make(chan struct{}, 1)}
	l.log = slog.New(slog.NewTextHandler(o.Output, &slog.HandlerOptions{Level: &l.level}))
	defer l.socket.close()
	for c != nil && err == nil && ctx.Err() == nil {
		c, err = l.run(ctx, c)
	}
	return err
}

// lifecycle is what outlives a change of settings.
type lifecycle struct {
	ServeOptions

	level  slog.LevelVar
	log    *slog.Logger
	socket socket
	saved  chan struct{}
}

// run serves with one configuration, and returns the next one if there is any.
func (l *lifecycle) run(ctx context.Context, c *config.Config) (next *config.Config, err error) {
	if err := l.level.UnmarshalText([]byte(c.LogLevel)); err != nil {
		return nil, fmt.Errorf("logLevel: %w", err)
	}
	if c.NeedsSetup() {
		return l.awaitSetup(ctx, c)
	}
	s, err := New(ctx, c, l.Version, l.log)
	if err != nil {
		return nil, err
	}
	l.logNotes(c)
	listener, err := l.socket.listen(ctx, c.Listen)
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	serve := func(ctx context.Context) error { return s.Serve(ctx, listener) }
	if len(c.StoredKeys()) == 0 {
		return l.untilChanged(ctx, func(context.Context) (bool, error) { return false, nil }, serve)
	}
	stored := setup.Store{DB: s.db, Config: c}
	if s.http.Handler, err = l.pages(ctx, stored, s.http.Handler); err != nil {
		return nil, err
	}
	return l.untilChanged(ctx, stored.Changed, serve)
}

func (l *lifecycle) logNotes(c *config.Config) {
	for _, text := range c.Notes() {
		l.log.Warn(text)
	}
}

// awaitSetup serves only the setup pages and the health endpoints.
func (l *lifecycle) awaitSetup(ctx context.Context, c *config.Config) (next *config.Config, err error) {
	if _, _, err := preflight(ctx, c, nil); err != nil {
		return nil, err
	}
	s := &Server{config: c}
	if err := s.openState(ctx); err != nil {
		return nil, err
	}
	defer s.lock.Unlock()
	defer func() { err = errors.Join(err, s.db.Close()) }()
	listener, err := l.socket.listen(ctx, c.Listen)
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	stored := setup.Store{DB: s.db, Config: c}
	invitation, err := invite(ctx, stored, listener.Addr().String())
	if err != nil {
		return nil, err
	}
	handler, err := l.pages(ctx, stored, l.beforeSetup(s, stored.Changed))
	if err != nil {
		return nil, err
	}
	l.logNotes(c)
	l.log.Info("waiting for setup", "address", listener.Addr().String(), "terraform", c.Terraform, "state", c.StateDir)
	fmt.Fprintln(l.Output, "\n"+invitation)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute}
	return l.untilChanged(ctx, stored.Changed, func(ctx context.Context) error {
		served := make(chan error, 1)
		go func() { served <- server.Serve(listener) }()
		select {
		case err := <-served:
			return err
		case <-ctx.Done():
		}
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
		defer cancel()
		return server.Shutdown(grace)
	})
}

// invite says where to open the setup pages.
func invite(ctx context.Context, stored setup.Store, address string) (string, error) {
	if !layoutOf(stored.Config).Serves() {
		return "No forge is connected. This worker starts once the setup is finished on the server, which must have the same setupKey.\n", nil
	}
	link, err := stored.Link(ctx, time.Now())
	return setup.Invitation(stored.Config.ExternalURL, address, link), err
}

// beforeSetup reports ready, because a load balancer must pass the setup pages on.
func (l *lifecycle) beforeSetup(s *Server, saved func(context.Context) (bool, error)) http.Handler {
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
		// The last setup page links here, and a click can arrive before the new server has started.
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
	pages := &setup.Pages{
		Store: stored, Source: l.Source, Log: l.log, Now: time.Now,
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

// settingsPoll is how soon a replica notices that another one has stored new settings.
const settingsPoll = 3 * time.Second

// untilChanged serves until ctx is done or there are new settings. stored reports whether the setup pages have stored any.
func (l *lifecycle) untilChanged(ctx context.Context, stored func(context.Context) (bool, error), serve func(context.Context) error) (*config.Config, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	changed := make(chan *config.Config, 1)
	go func() {
		defer stop()
		changed <- l.nextConfig(ctx, stored)
	}()
	err := serve(ctx)
	stop()
	return <-changed, err
}

// nextConfig waits for new settings that the server can start with. It returns nil once ctx is done.
func (l *lifecycle) nextConfig(ctx context.Context, stored func(context.Context) (bool, error)) *config.Config {
	tick := time.NewTicker(settingsPoll)
	defer tick.Stop()
	reported := ""
	for {
		asked := false
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case <-l.saved:
		case <-l.Reload:
			asked = true
			reported = ""
		}
		if changed, err := stored(ctx); !asked && (err != nil || !changed) {
			continue // readyz reports a database that is down
		}
		next, err := setup.Load(ctx, l.Source)
		if err == nil && !next.NeedsSetup() {
			_, _, err = preflight(ctx, next, direct)
		}
		if err == nil && asked {
			l.log.Info("reloading the settings")
			return next
		}
		if err == nil {
			l.log.Info("the stored settings have changed; reloading")
			return next
		}
		if ctx.Err() == nil && reported != err.Error() {
			reported = err.Error()
			l.log.Error("the new settings cannot be used; continuing with the old ones", "error", err)
		}
	}
}

// socket stays open between servers, so that connections wait instead of being refused.
type socket struct {
	address string
	file    *os.File
}

func (s *socket) listen(ctx context.Context, address string) (net.Listener, error) {
	if s.file != nil && s.address == address {
		return net.FileListener(s.file)
	}
	s.close()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listening: %w", err)
	}
	if tcp, ok := listener.(*net.TCPListener); ok {
		s.address = address
		s.file, err = tcp.File()
	}
	return listener, err
}

func (s *socket) close() {
	if s.file != nil {
		_ = s.file.Close() // nothing was written to it
		s.file = nil
	}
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
