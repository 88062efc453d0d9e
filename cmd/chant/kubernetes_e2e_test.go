//go:build e2e || soak

package main

import (
	"fmt"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestKubernetesInThePullRequestLoop(t *testing.T) {
	t.Parallel()
	cluster := testenv.StartKubernetes(t)
	testscript.Run(t, testscript.Params{
		Files:               []string{"testdata/kubernetes.txtar"},
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("KUBECONFIG", cluster.Kubeconfig(t, "admin", "default"))
			return setup(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"expand": expand, "setenv": setenv, "exitcode": exitcode, "forge": new(fakes).command,
			"kubectl": func(ts *testscript.TestScript, _ bool, args []string) {
				fmt.Fprint(ts.Stdout(), cluster.Kubectl(scriptTest(ts), args...))
			},
		},
	})
}
