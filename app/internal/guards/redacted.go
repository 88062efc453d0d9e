package guards

import (
	"encoding/json"
	"path"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// readPlanFile reads a plan's document or sources. vouched reports that the file was redacted and is to be trusted
// although its hash no longer matches. Only an audit's snapshot does that.
func readPlanFile(snap *ledger.Snapshot, file string) (data []byte, found, vouched bool, err error) {
	data, found, err = snap.Read(file)
	if snap.Vouched(file) {
		data, vouched = ledger.Unwrap(data)
	}
	return data, found, vouched, err
}

// IsIntact reports whether a stored document or its sources have the hash in their file's name.
func IsIntact(file string, data []byte) bool {
	hex := strings.TrimSuffix(path.Base(file), ".json")
	if doc, err := changeset.Parse(data); err == nil && doc.Verify() && doc.Digest.Hex() == hex {
		return true
	}
	var s Shown
	return json.Unmarshal(data, &s) == nil && strings.HasSuffix(s.Hash(), ":"+hex)
}

// Redacted reports whether a value was removed from a plan. It then covers no merge, and is never stored again.
func Redacted(snap *ledger.Snapshot, prefix string, d digest.Digest, sourcesHash string) bool {
	sources, _ := evidencePath(prefix, sourcesHash) // "" for an invalid hash
	for _, file := range []string{record.DocumentPath(prefix, d), sources} {
		data, _, _ := snap.Read(file) // an unreadable file counts as not redacted
		if _, wrapped := ledger.Unwrap(data); wrapped {
			return true
		}
	}
	return false
}

// ChangedFindings maps the new ID of each objection whose text a redaction changed to its old ID. before and after are
// the sources file around that redaction.
func ChangedFindings(before, after []byte) map[string]string {
	var then, now Shown
	findings := map[string]string{}
	if json.Unmarshal(before, &then) != nil || json.Unmarshal(after, &now) != nil {
		return findings
	}
	for member := range now.Evidence {
		old := then.Side(nil).Objections(member)
		for i, o := range now.Side(nil).Objections(member) {
			if i < len(old) && o.ID(member) != old[i].ID(member) {
				findings[o.ID(member)] = old[i].ID(member)
			}
		}
	}
	return findings
}
