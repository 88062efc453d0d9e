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

// installerConfig configures the provider cache.
type installerConfig struct {
	cache providers.Cache
	// peerCaches, cacheLimit and noSchemaCache are described in terraform.Config.
	peerCaches    string
	cacheLimit    int64
	noSchemaCache bool
	// smallSchema is the size in bytes below which a provider gets no proxy.
	smallSchema int
}

// installer manages the providers and the lock file of one root's directory.
type installer struct {
	installerConfig
	tf *runner

	// pins are the selected providers with their checksums. It is nil before init.
	pins providers.Lock
	// committed is the repository's lock file.
	committed providers.Lock
	// lockText is the working copy of the lock file.
	lockText []byte
	// types are those that the proxies of the saved plan had.
	types usedTypes

	linked  providers.Packages // the cached packages that the directory may use
	proxied proxies            // the proxies of the last command
}

// newInstaller also makes the runner install the proxies that each of its commands asks for.
func newInstaller(cfg installerConfig, tf *runner) *installer {
	in := &installer{installerConfig: cfg, tf: tf}
	tf.installProxies = in.useProxies
	return in
}

// close puts the checksums back into the lock file, because the next run in this directory needs them.
func (in *installer) close() {
	if len(in.lockText) > 0 && !in.tf.inUse() {
		_ = in.writeLock(in.pins.Text(nil))
	}
}

// loadPins reads the committed lock file, unless providers are already selected.
func (in *installer) loadPins() error {
	if in.pins != nil {
		return nil
	}
	pins, err := in.readLock()
	in.pins = pins
	in.committed = maps.Clone(pins)
	return err
}

// allCached returns the cached packages that match the selected providers, and whether none is missing.
func (in *installer) allCached() (_ providers.Packages, complete bool) {
	cached := in.cache.Allowed(in.pins)
	return cached, cached.Cover(in.pins)
}

// holdCache keeps every cached package until done is called, which then enforces the size limit.
func (in *installer) holdCache() (done func()) {
	cache := in.cache
	if cache.Dir == "" {
		return func() {}
	}
	release, err := cache.Hold()
	return func() {
		if err == nil { // otherwise link fails too, if it needs the cache
			release()
		}
		_ = cache.Trim(in.cacheLimit) // the next run tries again
	}
}

func (in *installer) providersDir() string { return filepath.Join(in.tf.rel, dataDir, "providers") }

// borrowProviders fills the cache from its peers. It must run before the committed lock
// file is replaced: a plan's selections include checksums from the plan's cache.
func (in *installer) borrowProviders(ctx context.Context) error {
	cache, peers := in.cache, in.peerCaches
	if cache.Dir == "" || peers == "" {
		return nil
	}
	if release, err := cache.Hold(); err == nil { // a new package is not claimed yet, so nothing is trimmed here
		defer release()
	}
	committed, err := in.readLock()
	if err != nil || cache.Allowed(committed).Cover(committed) {
		return err
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err == nil {
		defer l.Unlock()
		err = cache.Borrow(peers, committed)
	}
	if err != nil {
		return fmt.Errorf("copying the providers of root %s: %w", in.tf.target.Root.Name, err)
	}
	return nil
}

// fillCache downloads and verifies the providers that the cache lacks. It leaves the
// backend out, because a backend's settings can run a program of the repository.
func (in *installer) fillCache(ctx context.Context, sink engine.Sink) error {
	cache := in.cache
	if cache.Dir == "" || !in.mayDownload() {
		return nil
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err != nil {
		return fmt.Errorf("init of root %s: %w", in.tf.target.Root.Name, err)
	}
	defer l.Unlock()
	if !in.mayDownload() { // another root downloaded them meanwhile
		return nil
	}
	got, cached, err := in.install(ctx, call{args: initArgs("-backend=false"), sink: sink})
	if err != nil {
		return err
	}
	signed := cache.Mirror == "" && in.tf.planner == "terraform" // tofu accepts unsigned providers
	for address, pin := range got {
		if cached.Has(pin) {
			continue
		}
		if err := cache.Add(in.tf.tree, filepath.Join(in.providersDir(), pin.Path()), in.pins[address], pin, signed); err != nil {
			return fmt.Errorf("caching provider %s of root %s: %w", address, in.tf.target.Root.Name, err)
		}
	}
	maps.Copy(in.pins, got) // the others may be for resources that are only in the state
	return nil
}

// install runs an init. It returns the selected providers with their real checksums, and
// the packages for which init was offered placeholders.
func (in *installer) install(ctx context.Context, c call) (providers.Lock, providers.Packages, error) {
	cached := in.cache.Allowed(in.pins)
	if err := errors.Join(in.offer(cached), in.tf.tree.RemoveAll(in.providersDir()), in.writeLock(in.pins.Text(cached))); err != nil {
		return nil, nil, fmt.Errorf("preparing the providers of root %s: %w", in.tf.target.Root.Name, err)
	}
	if _, err := in.tf.succeed(ctx, c); err != nil {
		return nil, nil, err
	}
	got, err := in.readLock()
	for address, pin := range got {
		if _, err := in.tf.tree.Lstat(filepath.Join(in.providersDir(), pin.Path())); err != nil {
			delete(got, address) // older versions do not prune unused entries
		} else if cached.Has(pin) {
			hashes := append(slices.Clone(in.pins[address].Hashes), cached[pin.Path()].Hash)
			slices.Sort(hashes)
			pin.Hashes = slices.Compact(hashes)
			got[address] = pin
		}
	}
	return got, cached, err
}

// offer writes the placeholders and the CLI configuration that names them.
func (in *installer) offer(cached providers.Packages) error {
	err := in.tf.private.RemoveAll(placeholderDir)
	var mirror string
	var pinned []string
	for name, p := range cached {
		mirror = filepath.Join(in.tf.scratch, placeholderDir)
		dir := filepath.Join(placeholderDir, name)
		err = errors.Join(err, in.tf.private.MkdirAll(dir, 0o755),
			in.tf.private.WriteFile(filepath.Join(dir, "terraform-provider-"+path.Base(p.Address)), nil, 0o755))
		if _, ok := in.pins[p.Address]; ok {
			pinned = append(pinned, p.Address)
		}
	}
	return errors.Join(err, replaceFile(in.tf.private, cliConfigFile, cliConfig(in.tf.cfg.Mirror, mirror, pinned)))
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
func (in *installer) link(cached providers.Packages) error {
	err := in.writeLock(in.pins.Text(cached))
	in.linked = cached
	for _, pin := range in.pins {
		if cached.Has(pin) {
			err = errors.Join(err, in.linkProvider(pin), in.cache.Claim(cached[pin.Path()], in.tf.target.RunDir))
		}
	}
	if err != nil {
		return fmt.Errorf("linking the providers of root %s: %w", in.tf.target.Root.Name, err)
	}
	return nil
}

func (in *installer) linkProvider(pin providers.Pin) error {
	at := filepath.Join(in.providersDir(), pin.Path())
	return errors.Join(in.tf.tree.RemoveAll(at), in.tf.tree.MkdirAll(filepath.Dir(at), 0o755), in.tf.tree.Symlink(in.linked[pin.Path()].Dir, at))
}
