package terraform

import "github.com/chant-bot/chant/engine/digest"

// locksState reports whether a backend's lock is known to exclude applies on other machines. That of a
// local state is not, because each machine may have its own file.
func locksState(kind string, config digest.Value) bool {
	switch kind {
	case "s3":
		return locksS3(config)
	case "http":
		return textAt(config, "lock_address") != ""
	case "oss":
		return textAt(config, "tablestore_table") != ""
	case "consul":
		lock, set := config.Get("lock").Bool()
		return lock || !set
	case "azurerm", "cloud", "cos", "gcs", "kubernetes", "oci", "pg", "remote":
		return true
	}
	return false
}

// locksState is false if the backend cannot be read.
func (b *stateBackend) locksState() bool {
	kind, config, err := b.settings()
	return err == nil && locksState(kind, config)
}
