package tfjson

import (
	"archive/zip"
	"io"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// MaxState is the largest state that is read, in bytes.
const MaxState = 1 << 30

// RemoteStateAddress starts the address of a terraform_remote_state data source.
const RemoteStateAddress = "data.terraform_remote_state."

// StateDigest hashes a whole state, including its serial.
func StateDigest(state digest.Value) (digest.Digest, error) {
	if !state.IsAbsent() {
		state = states.Ordered(state)
	}
	return digest.Of("terraform-state", digest.StringOf(state.String())) // hash the text, so that no number is rounded
}

// StoredAddress returns the address of a resource in a state file, without instance keys.
func StoredAddress(r digest.Value) string {
	address := TextAt(r, "type") + "." + TextAt(r, "name")
	if TextAt(r, "mode") == "data" {
		address = "data." + address
	}
	return strings.TrimPrefix(states.WithoutKeys(TextAt(r, "module"))+"."+address, ".")
}

// StateBefore returns the state in a saved plan as it was before the refresh, or an absent value if that is encrypted.
func StateBefore(file string) digest.Value {
	plan, err := zip.OpenReader(file)
	if err != nil {
		return digest.Value{}
	}
	defer func() { _ = plan.Close() }()
	stored, err := plan.Open("tfstate-prev")
	if err != nil {
		return digest.Value{}
	}
	defer stored.Close()
	text, _ := safefile.ReadAtMost(stored, MaxState)
	state, _ := digest.Decode(text)
	return state
}

var lineageField = regexp.MustCompile(`"lineage":\s*"([\w-]*)"`)

// LineageOf reads the header of the state in a saved plan. It returns "" for an encrypted plan.
func LineageOf(file string) string {
	plan, err := zip.OpenReader(file)
	if err != nil {
		return ""
	}
	defer func() { _ = plan.Close() }()
	state, err := plan.Open("tfstate")
	if err != nil {
		return ""
	}
	defer state.Close()
	header, _ := io.ReadAll(io.LimitReader(state, 256))
	if m := lineageField.FindSubmatch(header); m != nil {
		return string(m[1])
	}
	return ""
}
