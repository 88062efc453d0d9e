// Package installer installs a root's providers from a verified cache, and keeps its lock file. It can replace
// a provider with a proxy that serves a cached schema.
package installer

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Config configures the provider cache.
type Config struct {
	Cache providers.Cache
	// PeerCaches, CacheLimit and NoSchemaCache are described in terraform.Config.
	PeerCaches    string
	CacheLimit    int64
	NoSchemaCache bool
	// SmallSchema is the size in bytes below which a provider gets no proxy.
	SmallSchema int
}

// New returns the installer of a runner's root. It also makes the runner install the proxies that each command asks for.
func New(cfg Config, tf *sandbox.Runner) *Installer {
	in := &Installer{Config: cfg, tf: tf}
	tf.InstallProxies = in.useProxies
	return in
}

// Installer manages the providers and the lock file of one root's directory.
type Installer struct {
	Config
	tf *sandbox.Runner

	// Pins are the selected providers with their checksums. It is nil before init.
	Pins providers.Lock
	// Committed is the repository's lock file.
	Committed providers.Lock
	// LockText is the working copy of the lock file.
	LockText []byte
	// Types are the resource types and data sources in the schemas that the saved plan's proxies served.
	Types UsedTypes

	linked  providers.Packages // the cached packages that the directory may use
	proxied sandbox.Proxies    // the proxies of the last command
}

// Close puts the checksums back into the lock file, because the next run in this directory needs them.
func (in *Installer) Close() {
	if len(in.LockText) > 0 && !in.tf.InUse() {
		_ = in.WriteLock(in.Pins.Text(nil))
	}
}

// LoadPins reads the committed lock file, unless providers are already selected.
func (in *Installer) LoadPins() error {
	if in.Pins != nil {
		return nil
	}
	pins, err := in.ReadLock()
	in.Pins = pins
	in.Committed = maps.Clone(pins)
	return err
}

// AllCached returns the cached packages that match the selected providers, and whether none is missing.
func (in *Installer) AllCached() (_ providers.Packages, complete bool) {
	cached := in.Cache.Allowed(in.Pins)
	return cached, cached.Cover(in.Pins)
}

// Downloads returns the selected providers and their versions.
func (in *Installer) Downloads() (found []plans.Download) {
	for _, address := range slices.Sorted(maps.Keys(in.Pins)) {
		_, locked := in.Committed[address]
		found = append(found, plans.Download{Name: address, Content: in.Pins[address].Version, Pinned: locked})
	}
	return found
}
