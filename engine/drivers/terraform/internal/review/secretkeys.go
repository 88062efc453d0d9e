package review

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

var textKeys = regexp.MustCompile(`\[("(?:[^"\\]|\\.)*")\]`)

// keysOf returns the for_each keys in a change's present and previous address.
func keysOf(change digest.Value) (keys []string) {
	for _, match := range textKeys.FindAllStringSubmatch(tfjson.TextAt(change, "address")+tfjson.TextAt(change, "previous_address"), -1) {
		key, _ := digest.Decode([]byte(match[1])) // a key with an escape that is not valid JSON is skipped
		keys = append(keys, tfjson.Scalars(key)...)
	}
	return keys
}

// HasRemoteKey reports whether a for_each key of a plan repeats a text of a remote state.
func HasRemoteKey(plan digest.Value) bool {
	var texts []secrets.Secret
	for _, r := range secrets.Resources(plan.Get("prior_state").Get("values").Get("root_module")) {
		if tfjson.TextAt(r, "type") == "terraform_remote_state" {
			texts = append(texts, secrets.AllIn(r.Get("values").Get("outputs"))...)
		}
	}
	if len(texts) == 0 {
		return false
	}
	copies := secrets.Copies(texts)
	return slices.ContainsFunc(tfjson.Items(plan.Get("resource_changes")), func(change digest.Value) bool {
		return len(copies(tfjson.ArrayOfTexts(keysOf(change)))) > 0
	})
}

// refuseSecretKeys fails a plan in which an address has another root's secret. Terraform refuses a sensitive key too,
// but the mark is lost between roots. An address cannot be hidden, because approvals and records name it.
func (r Reader) refuseSecretKeys(plan digest.Value) error {
	received := r.receivedSecrets()
	if len(received) == 0 {
		return nil
	}
	copies := secrets.Copies(received)
	for _, change := range tfjson.Items(plan.Get("resource_changes")) {
		if len(copies(tfjson.ArrayOfTexts(keysOf(change)))) == 0 {
			continue
		}
		address := states.WithoutKeys(tfjson.TextAt(change, "address"))
		leaves := change.Get("change").Get("after").IsNull() || tfjson.TextAt(change, "previous_address") != ""
		if leaves || r.Binder.Config() == nil || r.Binder.Config().Derived(r.Binder.isReceived).Keys(address) {
			return fmt.Errorf("a for_each key of %s has another root's sensitive output, which the note and the ledger would show; "+
				"use other keys, and rename any existing instance with terraform state mv", address)
		}
	}
	return nil
}

// receivedSecrets returns the secrets that come from other roots. It leaves out a text that is also a map key
// there, because keys are not secret.
func (r Reader) receivedSecrets() []secrets.Secret {
	remote := slices.DeleteFunc(slices.Clone(r.Secrets), func(s secrets.Secret) bool { return !strings.Contains(s.Address, tfjson.RemoteStateAddress) })
	values := slices.Clone(r.Target.Secrets)
	all := slices.Concat(remote, secrets.FromTexts("", secrets.RepeatsFor(r.Target)), secrets.AllIn(digest.ArrayOf(values...)))
	for _, instances := range r.Binder.Reads {
		for _, read := range instances {
			values = append(values, read.Get("outputs"))
		}
	}
	names := map[string]bool{}
	addKeys(names, digest.ArrayOf(values...))
	return slices.DeleteFunc(all, func(s secrets.Secret) bool { return names[s.Text] })
}

func addKeys(keys map[string]bool, v digest.Value) {
	for _, key := range v.Keys() {
		keys[key] = true
	}
	for _, item := range tfjson.Items(v) {
		addKeys(keys, item)
	}
}

// isReceived reports whether an input may come from another root.
func (f Inflow) isReceived(in origins.Input) bool {
	for _, r := range f.Outputs {
		if entersAnywhere(r) || entersAt(r, in.Variable) {
			return true
		}
	}
	return in.State != ""
}
