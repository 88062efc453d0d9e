package guards

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/gate"
)

var approval = gate.Record{
	Op: "pr-12", Gate: "pr-apply", Environment: "prod", ResolvedBy: "github:alice", Timestamp: "2026-11-30T10:00:00.000Z",
	OtherDigest: "d", Sources: "s", Head: "h", Base: "b",
}

// newKey returns a signer with an empty home, and the text of its public key.
func newKey(t *testing.T, kind string) (SSHKeygen, string) {
	t.Helper()
	testenv.Program(t, "ssh-keygen")
	dir := t.TempDir()
	k := SSHKeygen{Key: "key", Dir: dir, Environ: []string{"HOME=" + dir, "PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}, Prompts: io.Discard}
	run(t, k, "", "ssh-keygen", "-q", "-t", kind, "-N", "", "-f", "key")
	return k, k.output(t.Context(), "cat", "key.pub")
}

func run(t *testing.T, k SSHKeygen, stdin, name string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := k.command(t.Context(), name, args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, &stderr)
	}
	return string(out)
}

func signed(t *testing.T, k SSHKeygen, listed ...string) gate.Record {
	t.Helper()
	payload, _ := approval.Payload("")
	signature, err := k.Sign(t.Context(), payload, listed)
	if err != nil {
		t.Fatal(err)
	}
	return approval.WithSignature("", signature)
}

func TestSignaturesAgreeWithSSHKeygen(t *testing.T) {
	t.Parallel()
	const payload = "pr-12\npr-apply\nprod\nd\ngithub:alice\n2026-11-30T10:00:00.000Z\nsources s\nhead h\nbase b"
	for _, kind := range []string{"ed25519", "ecdsa", "rsa"} {
		k, public := newKey(t, kind)
		os.WriteFile(filepath.Join(k.Dir, "ours.sig"), []byte(signed(t, k).Signature()), 0o600)
		os.WriteFile(filepath.Join(k.Dir, "signers"), []byte("github:alice "+public+"\n"), 0o600)
		run(t, k, payload, "ssh-keygen", "-Y", "verify", "-n", "chant-gate", "-f", "signers", "-I", "github:alice", "-s", "ours.sig")

		key := strings.Fields(run(t, k, "", "ssh-keygen", "-l", "-f", "key.pub"))[1]
		for namespace, want := range map[string]string{"chant-gate": key, "git": ""} {
			theirs := run(t, k, payload, "ssh-keygen", "-Y", "sign", "-n", namespace, "-f", "key")
			if got := VerifySignature(approval.WithSignature("", theirs), ""); got != want {
				t.Errorf("%s in %s: verified as %q, want %q", kind, namespace, got, want)
			}
		}
	}
}

func TestASignatureCannotBeReused(t *testing.T) {
	t.Parallel()
	k, _ := newKey(t, "ed25519")
	r, err := gate.ParseLine(signed(t, k).Line())
	if err != nil || VerifySignature(r, "") == "" || VerifySignature(r, "member") != "" {
		t.Fatalf("want it valid for the root project only: %v", err)
	}
	for name, edit := range map[string]func(*gate.Record){
		"op":          func(r *gate.Record) { r.Op = "pr-13" },
		"gate":        func(r *gate.Record) { r.Gate = "release" },
		"environment": func(r *gate.Record) { r.Environment = "" },
		"digest":      func(r *gate.Record) { r.OtherDigest = "e" },
		"approver":    func(r *gate.Record) { r.ResolvedBy = "github:bob" },
		"time":        func(r *gate.Record) { r.Timestamp = "2026-12-30T10:00:00.000Z" },
		"sources":     func(r *gate.Record) { r.Sources = "" },
		"head":        func(r *gate.Record) { r.Head = "x" },
		"base":        func(r *gate.Record) { r.Base = "x" },
		"kind":        func(r *gate.Record) { r.Origin = "mcp" },
		"no seal":     func(r *gate.Record) { r.Seal = digest.StringOf("x") },
	} {
		edited := r
		if edit(&edited); VerifySignature(edited, "") != "" {
			t.Errorf("valid after a change of its %s", name)
		}
	}
}

func TestTheKeyComesFromGitOrTheAgent(t *testing.T) {
	t.Parallel()
	k, public := newKey(t, "ed25519")
	key := fingerprint([]byte(public))
	k.Key, k.Environ = "", append(k.Environ, "SSH_AUTH_SOCK=agent")
	if _, err := k.Sign(t.Context(), nil, []string{key}); !errors.Is(err, errNoKey) {
		t.Fatalf("without a key: %v", err)
	}
	agent := exec.CommandContext(t.Context(), "ssh-agent", "-D", "-a", "agent")
	agent.Dir = k.Dir
	started, _ := agent.StdoutPipe()
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { agent.Wait() })
	started.Read(make([]byte, 1))
	run(t, k, "", "ssh-add", "key")
	os.Rename(filepath.Join(k.Dir, "key"), filepath.Join(k.Dir, "moved"))
	if got := VerifySignature(signed(t, k, key), ""); got != key {
		t.Errorf("from the agent: %q", got)
	}
	run(t, k, "", "git", "config", "--global", "gpg.format", "ssh")
	for _, setting := range []string{"key::" + public, "~/key.pub", "~/moved"} {
		run(t, k, "", "git", "config", "--global", "user.signingkey", setting)
		if got := VerifySignature(signed(t, k), ""); got != key {
			t.Errorf("with user.signingkey %s: %q", setting, got)
		}
	}
}
