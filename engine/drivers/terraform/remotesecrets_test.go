//go:build e2e || soak

package terraform

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const (
	foreignToken = "hush-0123456789"
	foreignHost  = "db.example.org"
	foreignRead  = "data.terraform_remote_state.far.outputs"
)

// foreignSite has the states of two roots of another project. far has a token, and passes on that of beyond.
type foreignSite struct{ *site }

func newForeignSite(t *testing.T) foreignSite {
	t.Helper()
	s := foreignSite{newSite(t, nil)}
	s.storeForeign("beyond", `"key": {"value": "hush-from-beyond", "type": "string", "sensitive": true}, "zone": {"value": "zone-of-beyond", "type": "string"}`, "")
	s.setToken(foreignToken)
	return s
}

func (s foreignSite) storeForeign(name, outputs, resources string) {
	const form = `{"version": 4, "terraform_version": "1.0.0", "serial": 1, "lineage": "l", "outputs": {%s}, "resources": [%s]}`
	s.write(s.state, map[string]string{name + ".tfstate": fmt.Sprintf(form, outputs, resources)})
}

func (s foreignSite) setToken(token string) {
	outputs := fmt.Sprintf(`"token": {"value": %q, "type": "string", "sensitive": true}, "host": {"value": %q, "type": "string"},
		"users": {"value": {"the-first-user": "the-first-user"}, "type": ["map", "string"], "sensitive": true},
		"inbox": {"value": "https://in/hush-from-beyond", "type": "string"}, "zone": {"value": "zone-of-beyond", "type": "string"}`, token, foreignHost)
	read := fmt.Sprintf(`{"mode": "data", "type": "terraform_remote_state", "name": "beyond", "provider": "provider[\"terraform.io/builtin/terraform\"]",
		"instances": [{"schema_version": 0, "attributes": {"backend": "local", "workspace": null, "config": {"value": {"path": %q}},
		"outputs": {"value": {"key": "hush-from-beyond", "zone": "zone-of-beyond"}}}}]}`, s.statePath("beyond"))
	s.storeForeign("far", outputs, read)
}

// setCode gives the root one resource. It reads far if reads is set.
func (s foreignSite) setCode(reads bool, arguments string) {
	code := backend + "resource \"terraform_data\" \"v\" {\n" + arguments + "\n}\n"
	if reads {
		code += fmt.Sprintf("data \"terraform_remote_state\" \"far\" {\nbackend = \"local\"\nconfig = {path = %q}\n}\nlocals { far = %s }\n", s.statePath("far"), foreignRead)
	}
	s.write(s.checkout, map[string]string{"roots/net/main.tf": code})
}

// shown returns all that a note or the ledger can get of a new plan.
func (s foreignSite) shown() string {
	s.t.Helper()
	s.target.RunDir = shortDir(s.t)
	p := s.plan(s.driver())
	text, err := json.Marshal(p.Evidence)
	if err != nil {
		s.t.Fatal(err)
	}
	part, err := p.Part.MarshalJSON()
	if err != nil {
		s.t.Fatal(err)
	}
	return fmt.Sprint(string(text), string(part), p.Details, p.Warnings)
}

func TestASecretOfAnotherProjectStaysHidden(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		applied      string // arguments that have applied
		rotate, drop bool
		now          string
		hides, shows string
		soak         bool
	}{
		"transformed":         {now: "input = [upper(local.far.token)]\ntriggers_replace = local.far.host", hides: strings.ToUpper(foreignToken), shows: foreignHost},
		"through a second":    {now: "input = local.far.inbox\ntriggers_replace = local.far.zone", hides: "hush-from-beyond", shows: "zone-of-beyond"},
		"before a rotation":   {applied: "input = local.far.token", rotate: true, now: `input = "the-new-value"`, hides: foreignToken, shows: "the-new-value"},
		"after the last read": {applied: "input = upper(local.far.token)", drop: true, now: `input = "the-new-value"`, hides: strings.ToUpper(foreignToken), shows: "the-new-value", soak: true},
		"a plain old value":   {applied: "input = local.far.host", now: "input = local.far.zone", hides: foreignToken, shows: foreignHost, soak: true},
		"a key of a secret":   {now: "for_each = local.far.users", hides: foreignToken, shows: "the-first-user"},
	} {
		if tt.soak && !testenv.Soak {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newForeignSite(t)
			if tt.applied != "" {
				s.setCode(true, tt.applied)
				s.apply(s.driver(), s.plan(s.driver()))
			}
			if tt.rotate {
				s.setToken("hush-rotated")
			}
			s.setCode(!tt.drop, tt.now)
			if got := s.shown(); strings.Contains(got, tt.hides) || !strings.Contains(got, tt.shows) {
				t.Errorf("want %s and not %s in %s", tt.shows, tt.hides, got)
			}
		})
	}
}

func TestASecretIsRefusedAsAKey(t *testing.T) {
	t.Parallel()
	s := newForeignSite(t)
	s.setCode(true, `for_each = toset(["rule-${local.far.token}"])`)
	s.write(s.state, map[string]string{"net.tfstate": `{"version": 4, "terraform_version": "1.0.0", "serial": 1, "lineage": "n", "resources": [
		{"mode": "managed", "type": "terraform_data", "name": "v", "provider": "provider[\"terraform.io/builtin/terraform\"]",
		"instances": [{"index_key": "rule-` + foreignToken + `", "schema_version": 0, "attributes": {"id": "1"}}]}]}`})
	_, err := s.driver().Plan(t.Context(), s.target, s.lines.add)
	if err == nil || !strings.Contains(err.Error(), "a for_each key of terraform_data.v has") || strings.Contains(err.Error(), foreignToken) {
		t.Errorf("got %v", err)
	}
	if log := s.lines.text(); strings.Contains(log, foreignToken) || !strings.Contains(log, "terraform_data.v[...]: Refreshing") {
		t.Errorf("the log is %s", log)
	}
}
