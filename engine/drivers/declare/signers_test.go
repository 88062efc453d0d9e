package declare

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

const publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMdRl5kOMPcXOIH2MSb3aWTAWSsG6oZ2uf5huDQLCJEE"

func withSigners(signers, trust string) (*project.Declaration, error) {
	files := map[string]string{
		"chant.workspace.json": `{"name":"w","schema":1,"minReader":"0.108.0","identity":{"gates":{"pr-apply":{}}}}`,
		project.SignersFile:    signers, project.TrustFile: trust, "keys": "moved " + publicKey,
	}
	return LoadDeclaration(func(path string) ([]byte, bool, error) { return []byte(files[path]), files[path] != "", nil })
}

func TestSignersFile(t *testing.T) {
	t.Parallel()
	for text, unusable := range map[string]string{
		"github:alice " + publicKey: "",
		"\ufeff# keys\r\n\r\nGitHub:Alice,alice@example.com\t" + publicKey + " laptop\r\n": "",
		`github:alice namespaces="git,chant-*" ` + publicKey:                               "",
		`github:alice namespaces="git" ` + publicKey:                                       "line 1 limits the key",
		`github:alice namespaces="*,!chant-gate" ` + publicKey:                             "line 1 limits the key",
		`github:alice valid-before="20200101" ` + publicKey:                                "line 1 has the option valid-before",
		"github:alice,!github:alice " + publicKey:                                          "line 1 has a pattern",
	} {
		d, err := withSigners(text, "")
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if s := d.Identity.Signers[0]; s.Principal != "github:alice" || !strings.HasPrefix(s.Unusable, unusable) || (s.Unusable == "") != (unusable == "") {
			t.Errorf("%q: %+v", text, s)
		}
	}
	_, err := withSigners("# keys\n"+publicKey+" alice@laptop", "")
	wantProblem(t, err, project.SignersFile+":2", "github:alice ssh-ed25519")
}

func TestSignersWithBareCR(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"# keys\ra KEY\rb KEY\r": 2, "a KEY\n# old\rb KEY\n": 1, "# keys\rnote": 0} {
		if got, err := ParseSigners(strings.ReplaceAll(text, "KEY", publicKey), "keys"); err != nil || len(got) != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestTrustFile(t *testing.T) {
	t.Parallel()
	d, err := withSigners("", `{"schema":1,"signers":"keys","roles":{"service":["Moved"],"dba":["other"]}}`)
	if err != nil || !slices.Equal(d.Identity.Signers[0].Classes, []string{"service"}) || !slices.Contains(d.Identity.Named, "other") {
		t.Fatalf("%+v, %v", d, err)
	}
	for text, field := range map[string]string{`{}`: "schema", `{"schema":1,"runners":[]}`: "runners", `{"schema":1,"signers":"../k"}`: "signers"} {
		_, err := withSigners("", text)
		wantProblem(t, err, project.TrustFile, field)
	}
}

func TestAnApplyCountsKeysThatBaseAndTipList(t *testing.T) {
	t.Parallel()
	base, _ := withSigners("kept "+publicKey+"\nremoved "+publicKey, "")
	tip, _ := withSigners("kept "+publicKey+"\nadded "+publicKey, "")
	_, both := tip.Envs("prod")[0].Beside(tip.Identity, base)
	signers := both.Signers
	if len(signers) != 2 || signers[0].Unusable != "" || signers[1].Unusable == "" || !project.TrustChanged(base, tip) {
		t.Errorf("%+v", signers)
	}
}

func TestIdentityWarnings(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ gate, class, signers, want string }{
		{"pr-apply", "", "a " + publicKey, ""},
		{"pr-apply", "", "", "has 0 usable signers"},
		{"pr-apply", "", `a namespaces="git" ` + publicKey, "for a, line 1 limits the key"},
		{"pr-apply", "dba", "a " + publicKey, "grant roles"},
	} {
		d, err := withSigners(tt.signers, "")
		if err != nil {
			t.Fatal(err)
		}
		d.Identity.Gates = map[string]project.GateRule{tt.gate: {Class: tt.class}}
		got := strings.Join(IdentityWarnings(&project.Workspace{Declaration: d}), "\n")
		if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
