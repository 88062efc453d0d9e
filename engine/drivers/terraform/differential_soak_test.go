//go:build soak

package terraform

import (
	"context"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

func TestTheProxyChangesNoPlanOfAGroup(t *testing.T) { //nolint:tparallel // another caller of eachPlanner sets PATH
	t.Parallel()
	eachPlanner(t, func(t *testing.T, planner func(*Config)) {
		t.Helper()
		s := newSite(t, nil)
		g, err := s.proxying(mustMirror(t), planner).Grouper(groupKey(t))
		if err != nil {
			t.Fatal(err)
		}
		root := probeMember("1.0.0", `provider "probe" {}`)
		emptied, _, _ := strings.Cut(root, "resource")
		for _, code := range []string{root, emptied + `output "value" { value = "" }`} {
			s.write(s.checkout, map[string]string{"roots/net/main.tf": code, "roots/app/main.tf": code})
			var p engine.PlannedGroup
			s.bothWays(driverOf(g), func(ctx context.Context) (digest.Digest, error) {
				p, err = g.PlanGroup(ctx, engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{
					s.member("net", `{"value":"v"}`), s.member("app", "", reads("net", "value", "value")),
				}}, s.lines.add)
				return p.Digest, err
			})
			if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
				t.Fatalf("%+v", out)
			}
		}
	})
}

func TestTheProxyChangesNoPlanOfAUnit(t *testing.T) {
	eachPlanner(t, func(t *testing.T, planner func(*Config)) {
		t.Helper()
		s := newUnit(t, map[string]string{
			unitConfig: includeRoot + `terraform {
  source = "../../modules/net"
  after_hook "sees_every_type" {
    commands = ["plan", "apply"]
    execute  = ["sh", "-c", "$TG_CTX_TF_PATH providers schema -json | grep -q probe_target"]
  }
}`,
			"modules/net/main.tf": strings.Replace(probeRoot, `backend "local" {}`, "", 1),
		})
		d := s.proxying(mustMirror(t), planner)
		p, _ := s.rootBothWays(d)
		s.apply(d, p)
	})
}
