package credentials

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// login is the tokens of one step.
type login struct {
	*Issuer

	access stage.Access
	set    config.CredentialsSet
	dir    string
	vault  *vault
}

// Login returns a credential set's variables with those of its roles, and renews their tokens until done is called.
func (i *Issuer) Login(ctx context.Context, set config.CredentialsSet, a stage.Access, own []string) (pairs []string, done func(), err error) {
	l := &login{Issuer: i, access: a, set: set}
	l.dir, err = tokenDir(a)
	if err != nil {
		return nil, nil, err
	}
	if pairs, err = l.start(ctx, own); err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(l.dir))
	}
	renewing, stop := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { l.renew(renewing) })
	return pairs, func() {
		stop()
		wg.Wait()
		_ = os.RemoveAll(l.dir)
	}, nil
}

// tokenDir creates the directory for a step's token files. An apply gets the same one after a restart of the server, so
// that its running process receives new tokens again.
func tokenDir(a stage.Access) (dir string, err error) {
	if a.Kind == stage.ForApply {
		dir = filepath.Join(os.TempDir(), fmt.Sprintf("%s%.16x", exec.TokenDirPrefix, sha256.Sum256([]byte(a.Step))))
		err = os.Mkdir(dir, 0o700)
	} else {
		dir, err = os.MkdirTemp("", exec.TokenDirPrefix)
	}
	if stat := (unix.Stat_t{}); errors.Is(err, fs.ErrExist) && unix.Lstat(dir, &stat) == nil && int(stat.Uid) == os.Geteuid() && stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		err = nil
	}
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o711) //nolint:gosec // the sandbox's user passes through it
}

// RemoveExpired removes the token files that a killed server left. It spares recent ones, whose apply may resume.
func RemoveExpired() {
	files, _ := filepath.Glob(filepath.Join(os.TempDir(), exec.TokenDirPrefix+"*", "*"))
	for _, file := range files {
		if info, err := os.Lstat(file); err == nil && filepath.Base(file) != googleConfig && time.Since(info.ModTime()) > 24*time.Hour {
			_ = os.RemoveAll(filepath.Dir(file))
		}
	}
}

func (l *login) start(ctx context.Context, own []string) ([]string, error) {
	pairs, err := WithRoles(l.set, l.access.Kind, own, l.dir)
	if err != nil {
		return nil, err
	}
	if l.set.GoogleProvider != "" {
		text, err := externalAccount(l.set, l.dir)
		if err := errors.Join(err, overwrite(filepath.Join(l.dir, googleConfig), text)); err != nil {
			return nil, err
		}
	}
	if l.set.VaultRole != "" {
		token, err := l.sign(ctx, l.access, vaultAudience)
		if err == nil {
			l.vault, err = loginToVault(ctx, own, l.set.VaultRole, token)
		}
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, "VAULT_TOKEN="+l.vault.auth.Token)
	}
	return pairs, l.writeTokens(ctx)
}

func (l *login) writeTokens(ctx context.Context) error {
	for _, c := range cloudsOf(l.set, l.access.Kind, l.dir) {
		if c.file == "" {
			continue
		}
		token, err := l.sign(ctx, l.access, c.audience)
		if err == nil {
			err = overwrite(c.file, []byte(token))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *login) renew(ctx context.Context) {
	ticker := time.NewTicker(cmp.Or(l.renewEvery, time.Minute))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if err := errors.Join(l.writeTokens(ctx), l.vault.renew(ctx)); err != nil && ctx.Err() == nil {
			l.Log.WarnContext(ctx, "renewing a run's tokens", "subject", subject(l.access), "error", err)
		}
	}
}

// overwrite writes in place without emptying the file, because the sandbox has that very file mounted and may be
// reading it.
func overwrite(name string, content []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Truncate(int64(len(content))), f.Close())
}
