// Package shortcode makes the codes of `chant approve CODE`. A code stands for the approve line of one plan.
//
// Eight characters are too few for a plain hash: the author of a pull request could search for a second plan with the
// same code. So a code is a keyed hash, and only the server can compute one.
package shortcode

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Length is the number of characters in a code.
const Length = 8

// alphabet lacks i, l, o and u, which are easy to misread.
const alphabet = "0123456789abcdefghjkmnpqrstvwxyz"

var encoding = base32.NewEncoding(alphabet)

// Maker makes the codes of one repository. The zero value makes none.
type Maker struct{ key []byte }

// New returns a Maker with a secret key, which may be empty.
func New(key []byte) Maker { return Maker{key: key} }

// Of returns the code of an approve line in an environment. It is "" without a key or a plan.
func (m Maker) Of(env string, line report.Line) string {
	if len(m.key) == 0 || line.Digest.IsZero() {
		return ""
	}
	op, gate := subject(line)
	mac := hmac.New(sha256.New, m.key)
	mac.Write(fmt.Appendf(nil, "approve %q %q %q %q %q", env, op, gate, line.Digest.Hex(), line.Sources))
	return encoding.EncodeToString(mac.Sum(nil))[:Length]
}

// subject returns the parts of a line's op and gate that decide what an approval allows. The commit at which a merged
// plan waits does not, nor which other roots wait beside it. So the code stays the same after unrelated merges.
func subject(line report.Line) (op, gate string) {
	name := project.ParseGate(line.Gate)
	ofMerge := strings.HasPrefix(line.Op, "green-") && project.RepairOf(line.Op) == 0 && name.Drift == 0
	if !ofMerge {
		return line.Op, line.Gate
	}
	op = "green " + project.ProjectOfOp(line.Op)
	if name.Suffix == project.RootSuffix {
		return op, name.Parent
	}
	return op, line.Gate
}

// Parse returns the code that a person typed. ok is false if the word is not a code.
func Parse(word string) (code string, ok bool) {
	code = strings.NewReplacer("i", "1", "l", "1", "o", "0").Replace(strings.ToLower(word))
	if len(code) != Length || strings.Trim(code, alphabet) != "" {
		return "", false
	}
	return code, true
}
