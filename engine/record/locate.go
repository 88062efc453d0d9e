package record

import (
	"net/url"
	"strings"
)

// Locate returns the directory of a ledger file below its workspace project's prefix, such as _merges. For the directories
// that are divided by environment, it also returns that name. Both are "" for a file outside of any directory.
func Locate(path string) (dir, env string) {
	parts := strings.Split(path, "/")
	for len(parts) > 2 && parts[0] == "_members" {
		parts = parts[2:]
	}
	if len(parts) < 2 {
		return "", ""
	}
	name := parts[1]
	if len(parts) == 2 {
		name = strings.TrimSuffix(name, ".json")
		name = strings.TrimSuffix(name, ".attempt")
		name = strings.TrimSuffix(name, ".base")
	}
	env, _ = url.PathUnescape(name) // the names of records are always validly escaped
	return parts[0], env
}
