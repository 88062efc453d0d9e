//go:build e2e || soak

package cfn

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/artifact"
	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAnArtifactAndAStackReachMoto(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	moto.Bucket(t, "artifacts")
	deploy := func(kind kinds.Kind, target engine.Target) engine.Outcome {
		target.Credentials = moto.Env()
		d, err := kind.Open(kinds.Runtime{})
		check(t, err)
		p, err := d.Plan(t.Context(), target, nil)
		check(t, err)
		out, err := d.Apply(t.Context(), p, nil)
		if err != nil || out.Error != "" || len(p.Warnings) > 0 {
			t.Fatalf("%s: Apply = %+v, %v, with the warnings %q", kind.Name, out, err, p.Warnings)
		}
		return out
	}
	out := deploy(artifact.Publish(), kindtest.Target(t, "code", map[string]string{"from": "app.bin", "to": "artifacts"}, map[string]string{"app.bin": "built"}))
	key := out.Outputs["publish"].Value.Get("key")
	if status, body := moto.S3(t, http.MethodGet, "artifacts/"+text(key), ""); string(body) != "built" {
		t.Fatalf("the object %s is %d %s", key, status, body)
	}
	target := kindtest.Target(t, "app", map[string]string{"template": "t.yaml"}, map[string]string{"t.yaml": parameter("Type: String") + item("Name: code, Type: String, Value: !Ref P")})
	target.Input["inputs"] = call("P", key)
	deploy(Kind(), target)
	if got := moto.Call(t, "ssm", "AmazonSSM.GetParameter", `{"Name": "code"}`); !strings.Contains(string(got), text(key)) {
		t.Errorf("the stack deployed %s", got)
	}
}

// This is not a fast test because the SDK waits up to two seconds.
func TestThrottlingIsRetried(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.on("ExecuteChangeSet", func(s *cfntest.State) string { s.Intercept = nil; return "Throttling: Rate exceeded" })
	if a.deploy(item("Value: a"), ""); a.Property("app", "Item", "Value") != "a" {
		t.Error("nothing was deployed")
	}
}
