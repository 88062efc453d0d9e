//go:build soak

package gitea_test

import (
	"bufio"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

func TestDoctorExercisesAScratchRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, t.TempDir(), nil)
	w.settings = object{"writablePaths": []string{}}
	w.as(giteatest.Admin, "POST", "branch_protections", object{"rule_name": "main"}, nil)
	w.as(giteatest.Admin, "POST", "branch_protections", object{
		"rule_name": "chant/lifecycle", "enable_push": true, "enable_push_whitelist": true, "push_whitelist_usernames": []string{"chant"},
	}, nil)
	w.serve()
	w.exercise("merge")
	report := w.exercise("rebase")

	var branches []struct{ Name string }
	w.as("alice", "GET", "branches", nil, &branches)
	if len(branches) != 2 {
		t.Errorf("want main and the ledger: %v", branches)
	}
	push := exec.CommandContext(t.Context(), "sh", "-c", regexp.MustCompile(`git fetch .*\n.*`).FindString(report))
	push.Dir = t.TempDir()
	giteatest.Output(t, exec.CommandContext(t.Context(), "git", "clone", "-c", "user.name=alice", "-c", "user.email=alice@example.com", w.Remote("alice", w.repo), push.Dir))
	if said, err := push.CombinedOutput(); err == nil || !strings.Contains(string(said), "protected branch") {
		t.Errorf("the printed push: %v\n%s", err, said)
	}
}

// exercise runs the command, does what it asks for, and returns its report.
func (w *world) exercise(mergeBy string) string {
	w.t.Helper()
	var report strings.Builder
	cmd := exec.CommandContext(w.t.Context(), testenv.Chant(w.t), "doctor", "--config", filepath.Join(w.dir, "chant.yaml"), "--exercise", w.repo, "--timeout", "2m")
	cmd.Stdout = &report
	lines := bufio.NewScanner(must(cmd.StderrPipe())(w.t))
	if err := cmd.Start(); err != nil {
		w.t.Fatal(err)
	}
	for lines.Scan() {
		line := lines.Text()
		w.t.Log(line)
		w.idle()
		number, _ := strconv.Atoi(path.Base(line))
		switch p := (pull{number: number}); {
		case strings.Contains(line, "you to comment"):
			w.post("alice", p, "chant explain")
		case strings.Contains(line, "you to approve"):
			time.Sleep(time.Second) // a review from the same second as the note does not count
			w.reviews("alice", p, "")
		case strings.Contains(line, "you to merge"):
			w.merge(p, mergeBy)
		}
	}
	err := cmd.Wait()
	w.t.Log(report.String())
	if err != nil || !strings.Contains(report.String(), " 0 failed, 0 with warnings, 1 unchecked") {
		w.t.Fatalf("the exercise did not pass: %v", err)
	}
	return report.String()
}
