//go:build e2e

package terraform

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestABackendWithANamedProfile(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	moto.Bucket(t, "profiles")
	s := newSite(t, map[string]string{"roots/net/main.tf": strings.Replace(netRoot, `backend "local"`, `backend "s3"`, 1)})
	s.target.Root.BackendConfig = map[string]string{"bucket": "profiles", "key": "net", "use_path_style": "true", "profile": "own"}
	s.target.Credentials = moto.Env()
	d := s.driver()
	if _, err := d.Place(t.Context(), s.target); err == nil || !strings.Contains(err.Error(), "own") {
		t.Errorf("without the profile: %v", err)
	}
	s.target.Credentials = append(moto.Env(), "AWS_PROFILE_ROLES=own,shop=arn:aws:iam::111122223333:role/plan")
	s.apply(d, s.plan(d))

	// The role is in another account, which sees the same bucket and state.
	s.target.Root.BackendConfig["profile"] = "shop"
	if p := s.plan(d); !p.NoChanges {
		t.Errorf("with the role: %+v", p.Part.Entries)
	}
}
