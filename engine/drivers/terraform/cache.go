package terraform

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
)

// placeholderDir is a mirror in the scratch directory with an empty file for each cached
// package. Init hashes every package that it installs but runs none, so it gets these,
// and the real packages are linked in afterwards.
const placeholderDir = "placeholders"

func (d *Driver) cache() providers.Cache {
	return providers.Cache{Dir: d.cfg.CacheDir, Mirror: d.cfg.Mirror, Top: d.cfg.AllCaches}
}

// holdCache keeps every cached package until done is called, which then enforces the size limit.
func (w *workdir) holdCache() (done func()) {
	cache := w.d.cache()
	if cache.Dir == "" {
		return func() {}
	}
	release, err := cache.Hold()
	return func() {
		if err == nil { // otherwise link fails too, if it needs the cache
			release()
		}
		_ = cache.Trim(w.d.cfg.CacheLimit) // the next run tries again
	}
}

func (w *workdir) providersDir() string { return filepath.Join(w.rel, dataDir, "providers") }

// borrowProviders fills the cache from its peers. It must run before the committed lock
// file is replaced: a plan's selections include checksums from the plan's cache.
func (w *workdir) borrowProviders(ctx context.Context) error {
	cache, peers := w.d.cache(), w.d.cfg.PeerCaches
	if cache.Dir == "" || peers == "" {
		return nil
	}
	if release, err := cache.Hold(); err == nil { // a new package is not claimed yet, so nothing is trimmed here
		defer release()
	}
	committed, err := w.readLock()
	if err != nil || cache.Allowed(committed).Cover(committed) {
		return err
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err == nil {
		defer l.Unlock()
		err = cache.Borrow(peers, committed)
	}
	if err != nil {
		return fmt.Errorf("copying the providers of root %s: %w", w.t.Root.Name, err)
	}
	return nil
}

// fillCache downloads and verifies the providers that the cache lacks. It leaves the
// backend out, because a backend's settings can run a program of the repository.
func (w *workdir) fillCache(ctx context.Context, sink engine.Sink) error {
	cache := w.d.cache()
	if cache.Dir == "" || !w.mayDownload() {
		return nil
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err != nil {
		return fmt.Errorf("init of root %s: %w", w.t.Root.Name, err)
	}
	defer l.Unlock()
	if !w.mayDownload() { // another root downloaded them meanwhile
		return nil
	}
	got, cached, err := w.install(ctx, call{args: initArgs("-backend=false"), sink: sink})
	if err != nil {
		return err
	}
	signed := cache.Mirror == "" && w.d.planner == "terraform" // tofu accepts unsigned providers
	for address, pin := range got {
		if cached.Has(pin) {
			continue
		}
		if err := cache.Add(w.tree, filepath.Join(w.providersDir(), pin.Path()), w.pins[address], pin, signed); err != nil {
			return fmt.Errorf("caching provider %s of root %s: %w", address, w.t.Root.Name, err)
		}
	}
	maps.Copy(w.pins, got) // the others may be for resources that are only in the state
	return nil
}

// install runs an init. It returns the selected providers with their real checksums, and
// the packages for which init was offered placeholders.
func (w *workdir) install(ctx context.Context, c call) (providers.Lock, providers.Packages, error) {
	cached := w.d.cache().Allowed(w.pins)
	if err := errors.Join(w.offer(cached), w.tree.RemoveAll(w.providersDir()), w.writeLock(w.pins.Text(cached))); err != nil {
		return nil, nil, fmt.Errorf("preparing the providers of root %s: %w", w.t.Root.Name, err)
	}
	if _, err := w.succeed(ctx, c); err != nil {
		return nil, nil, err
	}
	got, err := w.readLock()
	for address, pin := range got {
		if _, err := w.tree.Lstat(filepath.Join(w.providersDir(), pin.Path())); err != nil {
			delete(got, address) // older versions do not prune unused entries
		} else if cached.Has(pin) {
			hashes := append(slices.Clone(w.pins[address].Hashes), cached[pin.Path()].Hash)
			slices.Sort(hashes)
			pin.Hashes = slices.Compact(hashes)
			got[address] = pin
		}
	}
	return got, cached, err
}

// offer writes the placeholders and the CLI configuration that names them.
func (w *workdir) offer(cached providers.Packages) error {
	err := w.private.RemoveAll(placeholderDir)
	var mirror string
	var pinned []string
	for name, p := range cached {
		mirror = filepath.Join(w.scratch, placeholderDir)
		dir := filepath.Join(placeholderDir, name)
		err = errors.Join(err, w.private.MkdirAll(dir, 0o755),
			w.private.WriteFile(filepath.Join(dir, "terraform-provider-"+path.Base(p.Address)), nil, 0o755))
		if _, ok := w.pins[p.Address]; ok {
			pinned = append(pinned, p.Address)
		}
	}
	return errors.Join(err, replaceFile(w.private, cliConfigFile, cliConfig(w.d.cfg.Mirror, mirror, pinned)))
}

// cliConfig replaces the machine's CLI configuration. The mirror or registry is not asked
// about pinned providers that have a placeholder. Naming the sources also turns off the
// implied mirror terraform.d/plugins, through which a repository could fill the cache.
func cliConfig(mirror, placeholders string, pinned []string) []byte {
	text := []byte("disable_checkpoint = true\nprovider_installation {\n")
	if placeholders != "" {
		text = fmt.Appendf(text, "  filesystem_mirror {\n    path = %s\n  }\n", quoteHCL(placeholders))
	}
	source := "direct {"
	if mirror != "" {
		source = "filesystem_mirror {\n    path = " + quoteHCL(mirror)
	}
	quoted := make([]string, len(pinned))
	for i, address := range pinned {
		quoted[i] = quoteHCL(address)
	}
	return fmt.Appendf(text, "  %s\n    exclude = [%s]\n  }\n}\n", source, strings.Join(quoted, ", "))
}

// link installs the pinned providers that are cached, and removes their checksums from
// the working copy of the lock file.
func (w *workdir) link(cached providers.Packages) error {
	err := w.writeLock(w.pins.Text(cached))
	w.linked = cached
	for _, pin := range w.pins {
		if cached.Has(pin) {
			err = errors.Join(err, w.linkProvider(pin), w.d.cache().Claim(cached[pin.Path()], w.t.RunDir))
		}
	}
	if err != nil {
		return fmt.Errorf("linking the providers of root %s: %w", w.t.Root.Name, err)
	}
	return nil
}

func (w *workdir) linkProvider(pin providers.Pin) error {
	at := filepath.Join(w.providersDir(), pin.Path())
	return errors.Join(w.tree.RemoveAll(at), w.tree.MkdirAll(filepath.Dir(at), 0o755), w.tree.Symlink(w.linked[pin.Path()].Dir, at))
}
