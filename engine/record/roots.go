package record

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
)

// Roots says at which commit each member of an environment was last up to date.
type Roots struct {
	// Commit is the newest commit at which all members were up to date. It is "" before the first complete apply.
	Commit string
	// Ahead has the members that have been up to date at a newer one.
	Ahead map[string]string
}

// At returns a member's commit, or "" if it has none yet.
func (r Roots) At(member string) string { return cmp.Or(r.Ahead[member], r.Commit) }

// Has reports whether a member has applied a commit. firstParent is as for Fence.
func (r Roots) Has(member, commit string, firstParent []string) bool {
	at := slices.Index(firstParent, r.At(member))
	return at >= 0 && at <= slices.Index(firstParent, commit)
}

// FirstRoots is a Base with the members that have applied before the first complete apply.
type FirstRoots struct {
	Base

	Ahead map[string]string `json:"ahead,omitempty"`
}

// JSON returns the record as stored at BasePath.
func (f FirstRoots) JSON() []byte {
	f.Version = Version
	return encode(f)
}

// ParseFirstRoots reads the record at BasePath.
func ParseFirstRoots(data []byte) (f FirstRoots, err error) {
	if _, err = ParseBase(data); err == nil {
		err = decode(data, &f)
	}
	return f, errors.Join(err, ahead(f.Ahead))
}

// PartPath is the record of the nth apply, from 1, that applied only some members at a commit.
func PartPath(prefix, env, sha string, n int) string {
	return sharded(prefix+"_partial-applies/", env, sha+"-"+strconv.Itoa(n))
}

func ahead(commits map[string]string) error {
	var errs []error
	for _, member := range slices.Sorted(maps.Keys(commits)) {
		errs = append(errs, sha("ahead."+member, commits[member]))
	}
	return errors.Join(errs...)
}
