package ledger

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
)

// Version identifies what a snapshot reads, so that a later one can tell what has changed. It may be stored.
type Version struct {
	Tip string `json:"tip"`
	// Corrected has a hash of each file whose content in the snapshot differs from that in the commit Tip.
	Corrected map[string]string `json:"corrected,omitempty"`
}

// Equal reports whether two versions read the same.
func (v Version) Equal(other Version) bool {
	return v.Tip == other.Tip && maps.Equal(v.Corrected, other.Corrected)
}

// Version returns the snapshot's Version.
func (s *Snapshot) Version() Version {
	paths := slices.Collect(maps.Keys(s.added))
	paths = slices.AppendSeq(paths, maps.Keys(s.restored))
	paths = slices.AppendSeq(paths, maps.Keys(s.ignored))
	paths = slices.AppendSeq(paths, maps.Keys(s.copied))
	v := Version{Tip: s.tip, Corrected: map[string]string{}}
	for _, path := range paths {
		data, found, err := s.Read(path)
		v.Corrected[path] = fmt.Sprintf("%x %t %t", sha256.Sum256(data), found, err == nil)
	}
	return v
}

// ChangedSince lists the files that another version may have read otherwise, sorted. It compares trees, so
// the other may be newer or from a rewritten history. It fails if the clone lacks the other's commit.
func (s *Snapshot) ChangedSince(other Version) (paths []string, err error) {
	if other.Tip != s.tip {
		paths, err = s.clone.ChangedFiles(s.ctx, other.Tip, s.tip)
	}
	if err != nil {
		return nil, fmt.Errorf("comparing versions of %s: %w", Branch, err)
	}
	own := s.Version().Corrected
	for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(own)), maps.Keys(other.Corrected)) {
		if own[path] != other.Corrected[path] {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}
