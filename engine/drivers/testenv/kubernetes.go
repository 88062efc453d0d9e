package testenv

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Kubernetes is a kube-apiserver with its etcd on loopback. It has no controllers or nodes.
type Kubernetes struct {
	URL string

	dir, kubectl string
}

// StartKubernetes runs a Kubernetes until the test ends. The user "admin" may do anything,
// and the user "limited" only what the test grants.
func StartKubernetes(t testing.TB) *Kubernetes {
	t.Helper()
	// The kubectl that matches the server comes first, for the code under test too.
	path := filepath.Join(Dir(), "env", "kubectl", "bin") + string(os.PathListSeparator) + os.Getenv("PATH")
	check(t, os.Setenv("PATH", path)) //nolint:usetesting // t.Setenv forbids parallel tests
	ports := []string{Port(t), Port(t), Port(t)}
	k := &Kubernetes{URL: "https://127.0.0.1:" + ports[0], dir: t.TempDir(), kubectl: Program(t, "kubectl")}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(k.dir, "sa.key"), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600))
	check(t, os.WriteFile(filepath.Join(k.dir, "tokens.csv"), []byte("admin-token,admin,1,system:masters\nlimited-token,limited,2\n"), 0o600))
	client, peer := "http://127.0.0.1:"+ports[1], "http://127.0.0.1:"+ports[2]
	k.serve(t, "etcd", "--data-dir=etcd", "--listen-client-urls="+client, "--advertise-client-urls="+client,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	k.serve(t, "kube-apiserver", "--etcd-servers="+client, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
		"--secure-port="+ports[0], "--endpoint-reconciler-type=none", "--cert-dir=certs", "--token-auth-file=tokens.csv",
		"--authorization-mode=RBAC", "--service-account-issuer="+k.URL, "--service-account-key-file=sa.key",
		"--service-account-signing-key-file=sa.key", "--service-cluster-ip-range=10.0.0.0/24")
	for range 360 {
		time.Sleep(time.Second / 2)
		if k.command(t, "get", "--raw=/readyz").Run() == nil && k.command(t, "get", "namespace", "default").Run() == nil {
			return k
		}
	}
	log, err := os.ReadFile(filepath.Join(k.dir, "log"))
	check(t, err)
	t.Fatalf("kube-apiserver did not start:\n%s", log)
	return nil
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serve runs a server until its standard input closes, even if the test process is killed.
func (k *Kubernetes) serve(t testing.TB, program string, args ...string) {
	t.Helper()
	const script = `"$@" </dev/null >>log 2>&1 & read -r _; kill -9 $!; wait`
	cmd := exec.CommandContext(t.Context(), "/bin/sh", append([]string{"-c", script, "sh", Program(t, program)}, args...)...)
	stdin, err := cmd.StdinPipe()
	check(t, err)
	cmd.Dir, cmd.Env, cmd.Cancel = k.dir, []string{"HOME=" + k.dir}, stdin.Close
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
}

// Kubeconfig writes a kubeconfig with the context "test" and returns its path.
func (k *Kubernetes) Kubeconfig(t testing.TB, user, namespace string) string {
	t.Helper()
	path := filepath.Join(k.dir, "kubeconfig-"+rand.Text())
	check(t, os.WriteFile(path, fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: %q, certificate-authority: certs/apiserver.crt}}]
users: [{name: test, user: {token: %s-token}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: %q}}]
`, k.URL, user, namespace), 0o600))
	return path
}

func (k *Kubernetes) command(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), k.kubectl, append([]string{"--kubeconfig=" + k.Kubeconfig(t, "admin", "default")}, args...)...)
	cmd.Env = []string{"HOME=" + k.dir}
	return cmd
}

// Kubectl runs kubectl as admin and returns its standard output. It must succeed.
func (k *Kubernetes) Kubectl(t testing.TB, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := k.command(t, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, &stderr)
	}
	return string(out)
}
