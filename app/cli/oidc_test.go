//go:build e2e || soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAzureGetsTheJobsOIDCRequest(t *testing.T) {
	t.Parallel()
	const request = "ACTIONS_ID_TOKEN_REQUEST_TOKEN=request-secret ACTIONS_ID_TOKEN_REQUEST_URL=https://runner.invalid/token"
	for name, tt := range map[string]struct {
		environ, flags string
		passed, warns  bool
		soak           bool
	}{
		"ARM_USE_OIDC":           {environ: "ARM_CLIENT_ID=c ARM_USE_OIDC=true", passed: true},
		"beside other variables": {environ: "ARM_CLIENT_ID=c ARM_USE_OIDC=1", flags: "--pass-env default,TF_VAR_*", passed: true, soak: true},
		"use_oidc in the root":   {environ: "ARM_CLIENT_ID=c", warns: true},
		"listed":                 {environ: "ARM_CLIENT_ID=c", flags: "--pass-env default,ACTIONS_ID_TOKEN_REQUEST_*", passed: true, soak: true},
		"a replaced list":        {environ: "ARM_USE_OIDC=true", flags: "--pass-env ARM_*", warns: true, soak: true},
		"a token of its own":     {environ: "ARM_CLIENT_ID=c ARM_USE_OIDC=true ARM_OIDC_TOKEN=own-token", soak: true},
		"turned off":             {environ: "ARM_CLIENT_ID=c ARM_USE_OIDC=false"},
		"another cloud":          {environ: "AWS_REGION=eu-west-1", soak: true},
	} {
		if tt.soak && !testenv.Soak {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, map[string]string{
				"chant.config.json":  `{"terraform": {"roots": {"net": {"dir": "net"}}}}`,
				"net.component.json": `{"name": "net", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "net"}]}]}`,
				"net/main.tf":        "terraform {\n  backend \"local\" { path = \"TARGETS/state\" }\n}\n",
			})
			planner, seen := testenv.Planner(t), filepath.Join(w.targets, "seen")
			wrapper := filepath.Join(w.targets, filepath.Base(planner))
			if err := os.WriteFile(wrapper, []byte("#!/bin/sh\nenv >>"+seen+"\nexec "+planner+` "$@"`), 0o700); err != nil {
				t.Fatal(err)
			}
			w.environ = strings.Fields(request + " " + tt.environ)
			w.expect(Done, call(w, PlanPull, "--pr 1 --base HEAD~1 --isolation none --writable "+w.targets+" --terraform "+wrapper+" "+tt.flags))
			for pair := range strings.FieldsSeq(request) {
				if strings.Contains(string(forgetest.Must(os.ReadFile(seen))), pair) != tt.passed {
					t.Errorf("%s: want passed %v", pair, tt.passed)
				}
			}
			if strings.Contains(w.stderr, "does not get ACTIONS_ID_TOKEN_REQUEST_TOKEN") != tt.warns || strings.Contains(w.stdout+w.stderr, "request-secret") {
				t.Errorf("want a warning %v, and no secret:\n%s%s", tt.warns, w.stdout, w.stderr)
			}
		})
	}
}
