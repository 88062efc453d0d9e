//go:build soak

package terraform

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

func TestAFailedApplyIsRecoveredAsFailed(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + "resource \"terraform_data\" \"d\" {\n  provisioner \"local-exec\" {\n    command = \"echo why >&2; exit 1\"\n  }\n}\n"})
	binary, _ := toolVersion(t)
	d := s.driver()
	p := s.plan(d)
	out, err := d.Apply(context.Background(), p, nil)
	if err != nil || !strings.Contains(out.Error, "root net: "+filepath.Base(binary)+" apply exited with 1") {
		t.Errorf("applied %+v, %v", out, err)
	}
	again, found, err := d.Recover(context.Background(), p)
	if err != nil || !found || again.Error != out.Error || again.Unknown {
		t.Errorf("recovered %+v, %v, %v", again, found, err)
	}
	for _, o := range []engine.Outcome{out, again} {
		if got := o.Progress.ResultOf(changeset.Entry{Address: "terraform_data.d", Action: changeset.Create}); got.Partly != record.PartlyTainted {
			t.Errorf("the resource is %+v in %+v", got, o.Progress)
		}
	}
}
