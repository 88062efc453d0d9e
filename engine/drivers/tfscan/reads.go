package tfscan

import (
	"crypto/sha256"
	"maps"
	"slices"
	"strconv"
)

// read is one question that a scan asks about its checkout. A scan depends on nothing but its
// request and the answers.
type read struct {
	kind readKind
	name string
}

type readKind byte

const (
	readType readKind = iota // also of a path that does not exist
	readList
	readLink
	readText
	readSubtree
)

// note records that the running scan has read a path, so that the cache can tell when the scan is outdated. Methods that
// answer from memory must call it too.
func (t *Tree) note(kind readKind, name string) {
	if t.reads != nil {
		t.reads[read{kind, name}] = true
	}
}

// fingerprint identifies the answers to some reads.
func (t *Tree) fingerprint(reads []read) string {
	all := t.room.answers[:0]
	for _, r := range reads {
		if r.kind != readType {
			sum := t.answer(r)
			all = append(all, sum[:]...)
		} else if mode, exists := t.typeOf(r.name); exists {
			all = strconv.AppendUint(all, uint64(mode), 16)
		}
		all = append(all, 0)
	}
	t.room.answers = all
	sum := sha256.Sum256(all)
	return string(sum[:])
}

func (t *Tree) answer(r read) [sha256.Size]byte {
	sum, known := t.answers[r]
	if known {
		return sum
	}
	var data []byte
	switch r.kind {
	case readList:
		entries := t.entries(r.name)
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			data = strconv.AppendUint(append(data, "/"+name+"/"...), uint64(entries[name]), 16)
		}
	case readLink:
		data = []byte(t.link(r.name))
	case readText:
		data = t.text(r.name)
	case readSubtree:
		data = t.subtree(r.name).answer()
	case readType:
	}
	t.answers[r] = sha256.Sum256(data)
	return t.answers[r]
}
