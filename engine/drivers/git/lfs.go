package git

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	osexec "os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// maxPointer is the largest LFS pointer file, in bytes.
const maxPointer = 1024

var lfsPointer = regexp.MustCompile(`^\s*version https?://(?:git-lfs\.github\.com|hawser\.github\.com|git-media\.io)/\S+\s+(ext-(?s:.*))?oid sha256:([0-9a-f]{64})\s+size \d+\s*$`)

// replacePointers replaces LFS pointers with their content. It fetches at most once, and only
// if the local store lacks an object.
func (x *export) replacePointers(ctx context.Context, files []string) error {
	if len(files) == 0 {
		return nil
	}
	config, err := x.clone.cmd.settings(ctx, `^(lfs\.(storage|url)|remote\..*\.lfsurl)$`)
	if err != nil {
		return err
	}
	store := cmp.Or(valueOf(config, "lfs.storage"), "lfs")
	if !filepath.IsAbs(store) {
		store = filepath.Join(x.clone.repo.gitDir(), store)
	}
	var fetchErr error
	fetched := false
	for _, file := range files {
		file = path.Join(x.prefix, file)
		oid, err := x.pointer(file)
		if err == nil && oid != "" {
			object := filepath.Join(store, "objects", oid[:2], oid[2:4], oid)
			if _, missing := os.Stat(object); missing != nil && !fetched {
				fetched, fetchErr = true, x.fetchLFS(ctx, lfsURL(config, x.clone.cmd.remote) != "")
			}
			if err = x.copyObject(object, file); err != nil {
				err = cmp.Or(fetchErr, err)
			}
		}
		if err != nil {
			err = x.unlessSkipped(contentError(ctx, "Git LFS file", file, err))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pointer returns the object id in a pointer file, or "" if the file is not a pointer.
func (x *export) pointer(file string) (string, error) {
	if info, err := x.root.Stat(file); err != nil || info.Size() > maxPointer {
		return "", err
	}
	text, err := x.root.ReadFile(file)
	m := lfsPointer.FindSubmatch(text)
	if err != nil || m == nil {
		return "", err
	}
	if len(m[1]) > 0 {
		return "", errors.New("it needs an LFS extension, which chant does not run; store it without one")
	}
	return string(m[2]), nil
}

func (x *export) copyObject(object, file string) error {
	in, err := os.Open(object)
	if err != nil {
		return errors.New("its content was not downloaded; upload it with `git lfs push --all`")
	}
	defer func() { _ = in.Close() }()
	out, err := x.root.OpenFile(file, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(out, sum), in)
	if err = errors.Join(err, out.Close()); err == nil && hex.EncodeToString(sum.Sum(nil)) != filepath.Base(object) {
		err = errors.New("the stored content does not match its checksum; run `git lfs fsck` in the clone")
	}
	return err
}

func lfsURL(config []setting, remote string) string {
	return cmp.Or(valueOf(config, "lfs.url"), valueOf(config, "remote."+remote+".lfsurl"))
}

// fetchLFS downloads the commit's objects. configured means that the user's own git
// configuration names the LFS server, which takes precedence over .lfsconfig.
func (x *export) fetchLFS(ctx context.Context, configured bool) error {
	program, err := osexec.LookPath("git-lfs")
	if err != nil {
		return errors.New("git-lfs is not on PATH; install it where chant runs")
	}
	c := x.clone
	lfs := &runner{program: program, dir: c.cmd.dir, env: c.cmd.env, token: c.cmd.token}
	committed, err := x.committedSettings(ctx, ".lfsconfig")
	if err != nil {
		return err
	}
	endpoint := lfsURL(committed, c.cmd.remote)
	if c.cmd.owned {
		endpoint, lfs.auth, err = c.cmd.lfsEndpoint(ctx, endpoint)
		if err != nil {
			return err
		}
		// Send the credentials only to the batch endpoint. Download addresses come with their own authorization.
		lfs.url.Store(new(endpoint + "/objects/batch"))
		lfs.env = append(slices.Clip(lfs.env), "PATH="+filepath.Dir(c.cmd.program)+":"+filepath.Dir(program)+":/usr/bin:/bin")
	}
	if endpoint != "" && !configured {
		lfs.env = withSettings(lfs.env, []setting{{"lfs.url", endpoint}})
	}
	res, err := lfs.run(ctx, call{args: []string{"fetch", "--include=", "--exclude=", cmp.Or(c.cmd.remote, "origin"), x.commit}, remote: true})
	if err == nil {
		err = res.Err("git lfs fetch")
	}
	anonymous := c.cmd.owned && lfs.auth.Header == nil
	if err != nil && anonymous {
		return withListingAdvice(err)
	}
	return err
}

// lfsEndpoint chooses the LFS server of an owned clone. committed is the address in .lfsconfig.
func (g *runner) lfsEndpoint(ctx context.Context, committed string) (string, Auth, error) {
	source := Source{URL: g.remoteURL(), Auth: g.auth}
	if committed != "" {
		repository, standard := strings.CutSuffix(strings.TrimRight(committed, "/"), "/info/lfs")
		var err error
		if source, err = g.sourceOf(ctx, repository); err != nil {
			return "", Auth{}, fmt.Errorf(".lfsconfig: %w", err)
		}
		if source.Auth.Header == nil && strings.HasPrefix(committed, "http") && !standard {
			return committed, Auth{}, nil
		}
	}
	if !strings.HasPrefix(source.URL, "http") {
		return "", Auth{}, nil // git-lfs derives it from the remote
	}
	return strings.TrimSuffix(strings.TrimRight(source.URL, "/"), ".git") + ".git/info/lfs", source.Auth, nil
}
