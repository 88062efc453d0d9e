package guards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/engine/gate"
)

// SSHKeygen signs with ssh-keygen, as git does, so passphrases, agents and hardware keys all work.
type SSHKeygen struct {
	// Key is a private key file, or the public key file of a key in the agent. If it is empty,
	// git's SSH signing key is used, or else a listed key in the agent.
	Key     string
	Dir     string // where git's configuration is read
	Environ []string
	Prompts io.Writer
}

var errNoKey = errors.New("--sign found no key: pass --sign KEYFILE, set git's gpg.format to ssh and user.signingkey, " +
	"or add a key to your SSH agent that the signers file lists for you")

// Sign returns the armored signature of a payload. listed has the fingerprints of the approver's keys.
func (k SSHKeygen) Sign(ctx context.Context, payload []byte, listed []string) (string, error) {
	key := k.Key
	if key == "" && k.output(ctx, "git", "config", "gpg.format") == "ssh" {
		key = k.output(ctx, "git", "config", "--type=path", "user.signingkey")
	}
	if key == "" {
		if key = k.agentKey(ctx, listed); key == "" {
			return "", errNoKey
		}
	}
	dir, err := os.MkdirTemp("", "chant-sign-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	literal := []byte(strings.TrimPrefix(key, "key::"))
	if fingerprint(literal) != "" {
		key = filepath.Join(dir, "key.pub")
		err = os.WriteFile(key, literal, 0o600)
	}
	file := filepath.Join(dir, "approval")
	if err := errors.Join(err, os.WriteFile(file, payload, 0o600)); err != nil {
		return "", err
	}
	cmd := k.command(ctx, cmp.Or(k.output(ctx, "git", "config", "--type=path", "gpg.ssh.program"), "ssh-keygen"), "-Y", "sign", "-n", gate.Namespace, "-f", key, file)
	cmd.Stderr = promptFilter{k.Prompts}
	if err := cmd.Run(); errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("--sign needs OpenSSH 8.2 or newer: %w", err)
	} else if err != nil {
		return "", fmt.Errorf("signing the approval: %w; check the key, or pass another with --sign KEYFILE", err)
	}
	signature, err := os.ReadFile(file + ".sig")
	return string(signature), err
}

func (k SSHKeygen) agentKey(ctx context.Context, listed []string) string {
	for line := range strings.Lines(k.output(ctx, "ssh-add", "-L")) {
		if slices.Contains(listed, fingerprint([]byte(line))) {
			return line
		}
	}
	return ""
}

// fingerprint returns the SHA-256 fingerprint of an SSH public key, or "" if text is not one.
func fingerprint(text []byte) string {
	key, _, _, _, err := ssh.ParseAuthorizedKey(text) //nolint:dogsled // only the key matters
	if err != nil {
		return ""
	}
	return ssh.FingerprintSHA256(key)
}

func (k SSHKeygen) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = k.Dir
	cmd.Env = k.Environ
	return cmd
}

// output returns what a command prints, or "" if it fails, as it does for an unset git setting or without an SSH agent.
func (k SSHKeygen) output(ctx context.Context, name string, args ...string) string {
	out, err := k.command(ctx, name, args...).Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// promptFilter passes on ssh-keygen's errors and prompts, but not its lines about the temporary file.
type promptFilter struct{ to io.Writer }

// Write implements io.Writer.
func (q promptFilter) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		if !strings.HasPrefix(line, "Signing file ") && !strings.HasPrefix(line, "Write signature to ") {
			fmt.Fprint(q.to, line)
		}
	}
	return len(p), nil
}
