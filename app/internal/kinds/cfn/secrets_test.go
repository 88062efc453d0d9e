package cfn

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

func TestASecretParameterStaysOutOfTheRepository(t *testing.T) {
	t.Parallel()
	const named = "secretInputs: {P: DB_LOGIN}"
	a, head := newAccount(t), parameter("Type: String, NoEcho: true")
	body := head + item("Value: !Ref P") + "Outputs: {Url: {Value: !Sub 'db/${P}'}}"
	planWith := func(body, secret string) engine.Planned {
		target := a.target(body, named)
		target.Credentials = append(target.Credentials, "DB_LOGIN="+secret)
		p, err := driver{}.Plan(t.Context(), target, nil)
		check(t, err)
		saved, err := os.ReadFile(p.File)
		check(t, err)
		if shown := fmt.Sprint(p.Part.Entries, p.Warnings, string(saved)); strings.Contains(shown, "horse") {
			t.Error(shown)
		}
		return p
	}
	a.refuses(body, "", "P has no value")
	a.refuses(body, named, "is not set")
	a.refuses(body, named+", inputs: {P: a}", "in both")
	a.refuses(parameter("Type: String")+item(""), named, "with NoEcho")

	p, other := planWith(body, "first-horse"), planWith(body, "second-horse")
	if !digest.Same(*p.Part.Member.PlanDigest, *other.Part.Member.PlanDigest) || p.Engine != other.Engine {
		t.Error("a published hash depends on the secret")
	}
	other.Target.Credentials = p.Target.Credentials
	if !a.apply(other).Moved {
		t.Error("a secret that was not planned was applied")
	}
	a.apply(p)
	a.deploy(head+item("Value: !Sub 'kept-${P}'"), "")
	if got := a.Property("app", "Item", "Value"); got != "kept-first-horse" {
		t.Errorf("deployed %q", got)
	}
	if out := a.apply(planWith(head+item("Fail: !Ref P"), "third-horse")); out.Error == "" || strings.Contains(out.Error, "horse") {
		t.Errorf("Apply = %+v", out)
	}
}
