package installer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// placeholderDir is a mirror in the scratch directory with an empty file for each cached
// package. Init hashes every package that it installs but runs none, so it gets these,
// and the real packages are linked in afterwards.
const placeholderDir = "placeholders"

// HoldCache stops packages from being evicted until done is called. done then enforces the cache's size limit.
func (in *Installer) HoldCache() (done func()) {
	cache := in.Cache
	if cache.Dir == "" {
		return func() {}
	}
	release, err := cache.Hold()
	return func() {
		if err == nil { // if Hold failed, Link reports it later
			release()
		}
		_ = cache.Trim(in.CacheLimit) // the next run tries again
	}
}

// ProvidersDir returns where init installs providers, relative to the worktree.
func (in *Installer) ProvidersDir() string {
	return filepath.Join(in.tf.Rel, layout.DataDir, "providers")
}

// BorrowProviders copies missing packages from the repository's other caches. It must run before the committed
// lock file is replaced, because only that file's checksums are trusted.
func (in *Installer) BorrowProviders(ctx context.Context) error {
	cache := in.Cache
	peers := in.PeerCaches
	if cache.Dir == "" || peers == "" {
		return nil
	}
	if release, err := cache.Hold(); err == nil { // no run has claimed a new package yet, so do not trim the cache here
		defer release()
	}
	committed, err := in.ReadLock()
	if err != nil || cache.Allowed(committed).Cover(committed) {
		return err
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err == nil {
		defer l.Unlock()
		err = cache.Borrow(peers, committed)
	}
	if err != nil {
		return fmt.Errorf("copying the providers of root %s: %w", in.tf.Target.Root.Name, err)
	}
	return nil
}

// FillCache downloads and verifies the providers that the cache lacks. It runs init without the backend, whose
// settings can run a program of the repository.
func (in *Installer) FillCache(ctx context.Context, sink engine.Sink) error {
	cache := in.Cache
	if cache.Dir == "" || !in.MayDownload() {
		return nil
	}
	l, err := exec.LockFile(ctx, filepath.Join(cache.Dir, ".lock"))
	if err != nil {
		return fmt.Errorf("init of root %s: %w", in.tf.Target.Root.Name, err)
	}
	defer l.Unlock()
	if !in.MayDownload() { // another root downloaded them meanwhile
		return nil
	}
	got, cached, err := in.Install(ctx, sandbox.Call{Args: InitArgs("-backend=false"), Sink: sink})
	if err != nil {
		return err
	}
	signed := cache.Mirror == "" && in.tf.Planner == "terraform" // tofu accepts unsigned providers
	for address, pin := range got {
		if cached.Has(pin) {
			continue
		}
		if err := cache.Add(in.tf.Tree, filepath.Join(in.ProvidersDir(), pin.Path()), in.Pins[address], pin, signed); err != nil {
			return fmt.Errorf("caching provider %s of root %s: %w", address, in.tf.Target.Root.Name, err)
		}
	}
	maps.Copy(in.Pins, got) // keep the other pins, which resources in the state may need
	return nil
}

// Install runs an init. It returns the selected providers with their real checksums, and the cached packages
// that init saw as placeholders.
func (in *Installer) Install(ctx context.Context, c sandbox.Call) (providers.Lock, providers.Packages, error) {
	cached := in.Cache.Allowed(in.Pins)
	if err := errors.Join(in.writePlaceholders(cached), in.tf.Tree.RemoveAll(in.ProvidersDir()), in.WriteLock(in.Pins.Text(cached))); err != nil {
		return nil, nil, fmt.Errorf("preparing the providers of root %s: %w", in.tf.Target.Root.Name, err)
	}
	if _, err := in.tf.Succeed(ctx, c); err != nil {
		return nil, nil, err
	}
	got, err := in.ReadLock()
	for address, pin := range got {
		if _, err := in.tf.Tree.Lstat(filepath.Join(in.ProvidersDir(), pin.Path())); err != nil {
			delete(got, address) // older versions do not prune unused entries
		} else if cached.Has(pin) {
			hashes := append(slices.Clone(in.Pins[address].Hashes), cached[pin.Path()].Hash)
			slices.Sort(hashes)
			pin.Hashes = slices.Compact(hashes)
			got[address] = pin
		}
	}
	return got, cached, err
}

// writePlaceholders writes the placeholders and the CLI configuration that names them.
func (in *Installer) writePlaceholders(cached providers.Packages) error {
	err := in.tf.Private.RemoveAll(placeholderDir)
	var mirror string
	var pinned []string
	for name, p := range cached {
		mirror = filepath.Join(in.tf.Scratch, placeholderDir)
		dir := filepath.Join(placeholderDir, name)
		err = errors.Join(err, in.tf.Private.MkdirAll(dir, 0o755),
			in.tf.Private.WriteFile(filepath.Join(dir, "terraform-provider-"+path.Base(p.Address)), nil, 0o755))
		if _, ok := in.Pins[p.Address]; ok {
			pinned = append(pinned, p.Address)
		}
	}
	return errors.Join(err, safefile.Replace(in.tf.Private, sandbox.CLIConfigFile, sandbox.CLIConfig(in.tf.Config.Mirror, mirror, pinned)))
}

// Link installs the pinned providers that are cached, and removes their checksums from
// the working copy of the lock file.
func (in *Installer) Link(cached providers.Packages) error {
	err := in.WriteLock(in.Pins.Text(cached))
	in.linked = cached
	for _, pin := range in.Pins {
		if cached.Has(pin) {
			err = errors.Join(err, in.linkProvider(pin), in.Cache.Claim(cached[pin.Path()], in.tf.Target.RunDir))
		}
	}
	if err != nil {
		return fmt.Errorf("linking the providers of root %s: %w", in.tf.Target.Root.Name, err)
	}
	return nil
}

func (in *Installer) linkProvider(pin providers.Pin) error {
	at := filepath.Join(in.ProvidersDir(), pin.Path())
	return errors.Join(in.tf.Tree.RemoveAll(at), in.tf.Tree.MkdirAll(filepath.Dir(at), 0o755), in.tf.Tree.Symlink(in.linked[pin.Path()].Dir, at))
}

// MayDownload guesses whether init needs a provider that the cache lacks. A wrong guess
// only costs time.
func (in *Installer) MayDownload() bool {
	modules, remote := tffiles.Reachable(in.tf.Base.FS(), filepath.ToSlash(in.tf.Rel), in.tf.Planner)
	known := map[string]bool{"terraform": true}
	for address := range in.Pins {
		prefix, _, _ := strings.Cut(path.Base(address), "-") // google-beta has google_ resources
		known[prefix] = true
	}
	unpinned := func(b *hcl.Block) bool {
		prefix, _, _ := strings.Cut(b.Labels[0], "_")
		return !known[prefix]
	}
	for _, m := range modules {
		if slices.ContainsFunc(slices.Concat(m.Blocks("resource"), m.Blocks("data"), m.Blocks("ephemeral")), unpinned) {
			return true
		}
		required := tffiles.Nested(m.Blocks("terraform"), "required_providers")
		mayUseProvider := remote || len(required) > 0 || len(m.Blocks("provider")) > 0
		if mayUseProvider && len(in.Pins) == 0 {
			return true
		}
	}
	return len(in.Pins) > 0 && !in.Cache.Allowed(in.Pins).Cover(in.Pins)
}

// InitArgs returns the arguments of a non-interactive init.
func InitArgs(more ...string) []string {
	return append([]string{"init", "-input=false", "-no-color"}, more...)
}
