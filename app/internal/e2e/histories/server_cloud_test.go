//go:build e2e || soak

package histories

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/testprovider"
	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	cloudDir = "state/cloud"
	lockFile = ".terraform.lock.hcl"
)

// A firstCloud is what histories with drift start from. It is made on demand, since the provider has to be built.
type firstCloud struct {
	once      sync.Once
	mirror    testprovider.Mirror
	dir       string // with the states and the cloud
	providers string
	lock      string
}

func (s *serverSuite) cloud(t *testing.T) *firstCloud {
	t.Helper()
	c := &s.firstCloud
	c.once.Do(func() {
		m := machine{t, c.dir}
		providers, err := c.mirror.Dir(t.Context())
		m.check(err)
		m.check(os.MkdirAll(m.path(cloudDir), 0o700))
		for _, root := range []string{"prod-app", "prod-db", "dev-app"} {
			files := newRoot(c.dir, root, 0)
			files.moveToCloud(c.dir)
			m.write(".", files)
			dir := "envs/" + strings.Replace(root, "-", "/", 1)
			m.must(dir, s.planner, "init", "-plugin-dir="+providers)
			m.must(dir, s.planner, "apply", "-auto-approve")
		}
		c.providers = providers
		c.lock = string(m.read("envs/prod/app/" + lockFile))
	})
	if c.lock == "" {
		t.Fatal("another history has failed to make the cloud")
	}
	return c
}

// moveToCloud makes targets of the first commit's resources, and returns their directories.
func (c checkout) moveToCloud(world string) (dirs []string) {
	delete(c, outputFile)
	for i, file := range c.inputs() {
		c[file] = targetText(i.resource(), 0)
		c[filepath.Dir(file)+"/provider.tf"] = fmt.Sprintf("terraform {\n  required_providers {\n    probe = { source = %q }\n  }\n}\n\nprovider \"probe\" {\n  cloud = %q\n}\n",
			testprovider.Source, filepath.Join(world, cloudDir))
		dirs = append(dirs, filepath.Dir(file))
	}
	return dirs
}

// useCloud replaces the first commit's resources and states, and tells the server where the provider is.
func (w *serverWorld) useCloud(first *firstCloud, files checkout) {
	if slices.ContainsFunc([]trait{withReader, withTenants}, w.history.has) {
		w.t.Fatal("a reader and tenants have no resources in the cloud")
	}
	for _, dir := range files.moveToCloud(w.dir) {
		files[dir+"/"+lockFile] = first.lock
	}
	for i := range files.inputs() {
		w.write(".", checkout{stateFile(i.root()): string(machine{w.t, first.dir}.read(stateFile(i.root())))})
	}
	w.check(os.CopyFS(w.path(cloudDir), os.DirFS(filepath.Join(first.dir, cloudDir))))
	w.server.settings += fmt.Sprintf("providerMirror: %q\n", first.providers)
}

// A cloudObject is a target as the provider stores it.
type cloudObject struct {
	ID     string `json:"id"`
	Value  input  `json:"value"`
	Serial int    `json:"serial"`
}

func (w *serverWorld) object(resource string) (o cloudObject) {
	w.check(json.Unmarshal(w.read(cloudDir+"/"+targetName(resource)+".json"), &o))
	return o
}

// changeByHand raises the serial with every change, as the provider does.
func (w *serverWorld) changeByHand(a act, resource string) {
	stored := slices.IndexFunc(w.judge.deployed, func(i input) bool { return i.resource() == resource })
	if !w.history.has(withDrift) || stored < 0 || a == undoesByHand && !isAmong(input(resource), w.judge.drift()) {
		return
	}
	o := w.object(resource)
	o.Serial++
	switch a {
	case setsByHand:
		w.version++
		o.Value = input(fmt.Sprintf("%s=%d", resource, w.version))
		w.judge.setByHand(o.Value)
	case undoesByHand:
		o.Value = w.judge.deployed[stored]
		w.judge.setByHand(o.Value)
	}
	name := targetName(resource)
	w.write(cloudDir, checkout{name + ".json": string(forgetest.Must(json.Marshal(o))), name + ".changes": strings.Repeat(".", o.Serial)})
	fmt.Fprintf(&w.log, "the cloud has %s with serial %d\n", o.Value, o.Serial)
}
