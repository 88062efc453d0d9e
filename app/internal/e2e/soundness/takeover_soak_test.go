//go:build soak

package soundness_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/engine/record"
)

// takeOver claims the running apply as another replica would, with a commit that has the server's seal.
func (w *world) takeOver() {
	w.t.Helper()
	path := record.AttemptPath("", "prod")
	other := must(record.ParseAttempt([]byte(w.git("show", ledgerRef+":"+path))))(w.t)
	other.Token = "another server's"
	parent := w.git("rev-parse", ledgerRef)
	dir := filepath.Join(w.t.TempDir(), "ledger")
	w.git("worktree", "add", "-q", "--detach", dir, parent)
	if err := os.WriteFile(filepath.Join(dir, path), other.JSON(), 0o600); err != nil {
		w.t.Fatal(err)
	}
	w.git("-C", dir, "add", "-A")
	tree := w.git("-C", dir, "write-tree")

	secret := must(os.ReadFile(filepath.Join(w.Dir, "server", "seal.key")))(w.t)
	repo := fmt.Sprintf("github:%s/%d", w.proxy.listen, w.Repo.ID)
	seal := keyedHash(keyedHash(secret, repo), "commit "+tree+" "+parent)
	commit := w.git("commit-tree", "-p", parent, "-m", fmt.Sprintf("Apply started\n\nChant-Seal: %x", seal), tree)
	if err := w.Repo.ForcePush("chant/lifecycle", commit, w.Bob); err != nil {
		w.t.Fatal(err)
	}
}

func keyedHash(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
