package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// PostgresServer is an empty PostgreSQL server on a loopback address, which does not
// wait for the disk. It ends with the process that started it.
type PostgresServer struct {
	// URL of its database postgres.
	URL string

	bin  string // the directory of PostgreSQL's programs
	dir  string // of everything it writes
	port string
	as   *syscall.Credential // who runs it: the server refuses root; nil for this process's own user
	cmd  *exec.Cmd
	hold io.Closer // closing it ends the server

	reservation io.Closer // of the port
}

// StartPostgres creates and starts a server.
func StartPostgres(ctx context.Context) (*PostgresServer, error) {
	bin, err := FindPostgres(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "chant-postgres-")
	if err != nil {
		return nil, err
	}
	s := &PostgresServer{bin: bin, dir: dir}
	if err := s.create(ctx); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

func (s *PostgresServer) create(ctx context.Context) (err error) {
	s.as, err = Unprivileged()
	if err != nil {
		return err
	}
	if s.as != nil {
		if err := os.Chown(s.dir, int(s.as.Uid), int(s.as.Gid)); err != nil {
			return err
		}
	}
	initdb := s.command(ctx, filepath.Join(s.bin, "initdb"), "--no-sync", "--auth=trust", "--username=chant",
		"--encoding=UTF8", "--locale=C", "-D", filepath.Join(s.dir, "data"))
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w: %s", err, out)
	}
	s.port, s.reservation, err = ReservePort(ctx)
	if err != nil {
		return err
	}
	s.URL = fmt.Sprintf("postgres://chant@127.0.0.1:%s/postgres?sslmode=disable", s.port)
	return s.Run(ctx)
}

// command returns a command that runs as the server's user, in its directory.
func (s *PostgresServer) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.as, Setpgid: true}
	return cmd
}

// whileHeld ends the server when its standard input does: when the test process
// closes it, and when that process is killed.
const whileHeld = `"$@" </dev/null & server=$!; cat >/dev/null; kill -INT $server; wait $server`

// Run starts the server, the first time or after Stop, and waits until it answers.
func (s *PostgresServer) Run(ctx context.Context) error {
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	s.cmd = s.command(context.WithoutCancel(ctx), "/bin/sh", "-c", whileHeld, "sh",
		filepath.Join(s.bin, "postgres"), "-D", filepath.Join(s.dir, "data"), "-k", s.dir, "-p", s.port,
		"-c", "listen_addresses=127.0.0.1", "-c", "fsync=off", "-c", "max_connections=400", "-c", "shared_buffers=32MB")
	s.cmd.Stdout = log
	s.cmd.Stderr = log
	s.hold, err = s.cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := s.cmd.Start(); err != nil {
		return err
	}
	return s.awaitReady(ctx)
}

// postgresStartTime is how long a server may take to start.
const postgresStartTime = 2 * time.Minute

func (s *PostgresServer) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, postgresStartTime)
	defer cancel()
	again := time.NewTicker(20 * time.Millisecond)
	defer again.Stop()
	for {
		err := s.command(ctx, filepath.Join(s.bin, "pg_isready"), "--dbname", s.URL).Run()
		if err == nil {
			return nil
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			log, _ := os.ReadFile(filepath.Join(s.dir, "log"))
			return fmt.Errorf("PostgreSQL does not answer: %w: %s", err, log)
		}
	}
}

// Stop ends the server, and every connection to it. What was committed stays.
func (s *PostgresServer) Stop() error {
	if s.hold == nil {
		return nil
	}
	err := s.hold.Close()
	s.hold = nil
	return errors.Join(err, s.cmd.Wait())
}

// Remove stops the server and removes its files.
func (s *PostgresServer) Remove() error {
	err := errors.Join(s.Stop(), os.RemoveAll(s.dir))
	if s.reservation != nil {
		_ = s.reservation.Close() // Remove may be called twice
	}
	return err
}
