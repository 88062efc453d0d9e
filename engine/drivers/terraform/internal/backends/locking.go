package backends

import (
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
)

// locksState reports whether a backend's lock is known to exclude applies on other machines. That of a
// local state is not, because each machine may have its own file.
func locksState(kind string, config digest.Value) bool {
	switch kind {
	case "s3":
		return LocksS3(config)
	case "http":
		return tfjson.TextAt(config, "lock_address") != ""
	case "oss":
		return tfjson.TextAt(config, "tablestore_table") != ""
	case "consul":
		lock, set := config.Get("lock").Bool()
		return lock || !set
	case "azurerm", "cloud", "cos", "gcs", "kubernetes", "oci", "pg", "remote":
		return true
	}
	return false
}

// LocksState reports whether the root's state lock excludes other machines. It is false if the backend cannot be
// read.
func (b *Backend) LocksState() bool {
	kind, config, err := b.Settings()
	return err == nil && locksState(kind, config)
}

// LocksS3 reports whether the configuration of an S3 backend enables locking.
func LocksS3(config digest.Value) bool {
	lockFile, _ := config.Get("use_lockfile").Bool()
	table, _ := config.Get("dynamodb_table").Text()
	return lockFile || table != ""
}
