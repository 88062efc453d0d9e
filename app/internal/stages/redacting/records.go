package redacting

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// Record says who redacted which files, and why. It adds nothing to the ledger that was derived from a value.
type Record struct {
	Version int    `json:"version"`
	Number  int    `json:"number"`
	By      string `json:"by"`
	Reason  string `json:"reason"`
	At      string `json:"at"`
	// Commit is the commit whose signers file lists the key that signed the record.
	Commit string   `json:"commit,omitempty"`
	Files  []string `json:"files"`
	// Plans has the hash of each redacted plan file whose original matched its digest.
	Plans map[string]string `json:"plans,omitempty"`
	// Findings has, by its new ID, the ID under which a reworded objection was waived.
	Findings  map[string]string `json:"findings,omitempty"`
	Signature string            `json:"signature,omitempty"`
}

func pathOf(number int) string { return fmt.Sprintf("%s/%d.json", ledger.RedactionsDir, number) }

func hashOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// payload returns the bytes to sign. They leave out the reason and the files, from which a later redaction may remove a
// value.
func (r Record) payload() []byte {
	return fmt.Appendf(nil, "chant-redaction 1 %d %q %q %q %q %q", r.Number, r.By, r.At, r.Commit, r.Plans, r.Findings) // maps print sorted
}

// Key returns the fingerprint of the key that signed the record, or "".
func (r Record) Key() string { return guards.VerifySignedPayload(r.Signature, r.payload()) }

// SignedFor reports whether a signers file lists the record's key for its author.
func (r Record) SignedFor(id *project.Identity) bool {
	return slices.Contains(keysOf(id, r.By), r.Key())
}

func keysOf(id *project.Identity, who string) (keys []string) {
	if id == nil {
		return nil
	}
	for _, s := range id.Signers {
		if s.Principal == strings.ToLower(who) && s.Unusable == "" && s.Key != "" {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// NeedsSignature reports whether any gate counts only signed approvals.
func NeedsSignature(id *project.Identity) bool { return id != nil && len(id.Gates) > 0 }

// Read returns the ledger's redactions, oldest first, and the paths of those that are invalid.
func Read(snap *ledger.Snapshot) (records []Record, invalid []string, _ error) {
	names, err := snap.List(ledger.RedactionsDir)
	for _, name := range names {
		var r Record
		path := ledger.RedactionsDir + "/" + name
		if data, _, err := snap.Read(path); err != nil || json.Unmarshal(data, &r) != nil || r.Version != 1 || pathOf(r.Number) != path {
			invalid = append(invalid, path)
		} else {
			records = append(records, r)
		}
	}
	slices.SortFunc(records, func(a, b Record) int { return a.Number - b.Number })
	return records, invalid, err
}

// Vouches reports whether a record gives a file's content as the redacted form of an intact plan.
func (r Record) Vouches(path string, data []byte) bool { return r.Plans[path] == hashOf(data) }
