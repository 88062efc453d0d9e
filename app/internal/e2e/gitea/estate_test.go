//go:build e2e || soak

package gitea_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/examples"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// applyEstate deploys the example without chant, and returns its files with their lock files.
func applyEstate(t *testing.T, aws *cloud, mirror string) map[string]string {
	t.Helper()
	files, dir := must(examples.Files("aws-estate"))(t), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../../examples/aws-estate")); err != nil {
		t.Fatal(err)
	}
	config := writeFile(t, dir, "terraformrc", fmt.Sprintf("provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", mirror))
	for _, env := range []string{"dev", "prod"} {
		aws.Bucket(t, "acme-"+env+"-state")
		aws.Bucket(t, "acme-"+env+"-artifacts")
		for _, root := range []string{"envs/" + env + "/platform", "envs/" + env + "/app"} {
			run := func(args ...string) {
				cmd := exec.CommandContext(t.Context(), testenv.Planner(t), args...)
				cmd.Dir = filepath.Join(dir, root)
				cmd.Env = append(aws.envOf(applyKey), "HOME="+dir, "TF_CLI_CONFIG_FILE="+config, "CHECKPOINT_DISABLE=1", "GOGC=400")
				giteatest.Output(t, cmd)
			}
			run("init")
			lock := root + "/.terraform.lock.hcl"
			files[lock] = string(must(os.ReadFile(filepath.Join(dir, lock)))(t))
			// Spare the set-up from hashing the provider again.
			writeFile(t, dir, lock, regexp.MustCompile(`hashes = \[[^]]*]`).ReplaceAllString(files[lock], ""))
			run("apply", "-auto-approve")
		}
	}
	return files
}

func writeFile(t testing.TB, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// serveProgram runs `chant serve` until the test ends.
func (w *world) serveProgram(aws *cloud, mirror string) {
	t := w.t
	t.Helper()
	keys := func(name, key string) object {
		return object{"file": writeFile(t, w.dir, name+".env", strings.Join(aws.envOf(key), "\n"))}
	}
	cmd := exec.Command(testenv.Chant(t), "serve", "--config", w.configure(object{
		"providerMirror": mirror, "writablePaths": []string{},
		"credentials": []object{
			{"repository": w.repo, "env": "dev", "plan": keys("dev-plan", planKey), "apply": keys("dev-apply", applyKey)},
			{"repository": w.repo, "env": "prod", "plan": keys("prod-plan", planKey), "apply": keys("prod-apply", applyKey)},
		},
	}))
	log := must(os.Create(w.logPath()))(t)
	defer log.Close()
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH")}, log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	w.stop = func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil || t.Failed() {
			text := must(os.ReadFile(w.logPath()))(t)
			t.Errorf("chant serve ended with %v:\n%s", err, text[max(0, len(text)-12000):])
		}
	}
	var address [][]byte
	giteatest.Eventually(t, "chant serve to listen", func() bool {
		text := must(os.ReadFile(w.logPath()))(t)
		address = regexp.MustCompile(`serving.*?(127\.0\.0\.1:\d+)`).FindSubmatch(text)
		if address == nil && regexp.MustCompile(`(?m)^chant: `).Match(text) {
			t.Fatal("chant serve did not start")
		}
		return address != nil
	})
	w.started(string(address[1]))
}

func s3Object(t *testing.T, aws *cloud, path string) []byte {
	t.Helper()
	status, body := aws.S3(t, http.MethodGet, path, "")
	if status != http.StatusOK {
		t.Fatalf("%s: %d %s", path, status, body)
	}
	return body
}

func storedStates(t *testing.T, aws *cloud, env string) string {
	t.Helper()
	return string(s3Object(t, aws, "acme-"+env+"-state/platform.tfstate")) + string(s3Object(t, aws, "acme-"+env+"-state/app.tfstate"))
}

// wantDeployed checks the value that app read from platform's state, and the uploaded code.
func wantDeployed(t *testing.T, aws *cloud, env, topic, greeting string) {
	t.Helper()
	var got struct{ Parameter struct{ Value string } }
	err := json.Unmarshal(aws.Call(t, "ssm", "AmazonSSM.GetParameter", `{"Name": "/`+env+`/app/topic"}`), &got)
	if want := "arn:aws:sns:us-east-1:123456789012:" + topic; err != nil || got.Parameter.Value != want {
		t.Errorf("%s's parameter is %q (%v), want %q", env, got.Parameter.Value, err, want)
	}
	data := s3Object(t, aws, "acme-"+env+"-artifacts/app.zip")
	code := must(fs.ReadFile(must(zip.NewReader(bytes.NewReader(data), int64(len(data))))(t), "handler.py"))(t)
	if !strings.Contains(string(code), greeting) {
		t.Errorf("%s's zip holds %q, want %q in it", env, code, greeting)
	}
}
