package scaffold

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
)

// manifestFinder finds the directories of Kubernetes objects to deploy.
type manifestFinder struct {
	checkout *checkout
	existing *existing
	layout   *layout
	result   *findings

	kubernetes func() map[string]string // caches manifestDirs, which reads every YAML file
}

// Manifest is a directory of Kubernetes objects, or a kustomization, that a new component deploys.
type Manifest struct {
	Name string `json:"name"`
	Env  string `json:"env"`
	Dir  string `json:"dir"`

	guessed bool // nothing names its environment
}

var (
	kustomizationFile = regexp.MustCompile(`(^|/)(kustomization\.ya?ml|Kustomization)$`)
	objectFile        = regexp.MustCompile(`(?i)\.(ya?ml|json)$`)
	hiddenDir         = regexp.MustCompile(`(^|/)\.[^/]+/`)
	manifestContainer = regexp.MustCompile(`(?i)^(k8s|kube|kubernetes|kustomize|manifests?|overlays?|clusters?|apps?)$`)
	argoObject        = regexp.MustCompile(`(?m)^kind: *["']?Application(Set)?["']?\s*$`)
	clusterChange     = regexp.MustCompile(`(?m)^[^#\n]*\b((?i:kubectl)\W[^\n]*\bapply|helm +(upgrade|install)|skaffold +(run|deploy)|argocd +app +sync)\b`)
)

// manifestDirs returns, for each directory with Kubernetes files, why it gets no component, or "".
func (mf *manifestFinder) manifestDirs() map[string]string {
	files := map[string][]string{}
	var kustomizations []string
	for _, file := range mf.checkout.survey.Files {
		switch {
		case cacheDir.MatchString(file), hiddenDir.MatchString(file):
		case kustomizationFile.MatchString(file):
			kustomizations = append(kustomizations, file)
		case objectFile.MatchString(file):
			files[path.Dir(file)] = append(files[path.Dir(file)], file)
		}
	}
	dirs := map[string]string{}
	kustomized := map[string]bool{}
	for _, file := range kustomizations {
		kustomized[path.Dir(file)] = true
		dirs[path.Dir(file)] = ""
	}
	for dir, names := range files {
		if why, found := mf.plainManifests(dir, names, kustomized); found {
			dirs[dir] = why
		}
	}
	for _, file := range kustomizations {
		mf.markIncluded(file, dirs)
	}
	return dirs
}

// plainManifests judges a directory without a kustomization. The step would apply all of its YAML and JSON files.
func (mf *manifestFinder) plainManifests(dir string, files []string, kustomized map[string]bool) (why string, found bool) {
	if mf.checkout.has(path.Join(dir, "Chart.yaml")) {
		return "Helm chart: chant does not manage releases; commit its rendered manifests", true
	}
	objects := 0
	for _, file := range files {
		if mf.isObject(file) {
			objects++
		}
	}
	for above := dir; ; above = path.Dir(above) {
		if kustomized[above] || mf.checkout.has(path.Join(above, "Chart.yaml")) {
			return "", false
		}
		if above == "." {
			break
		}
	}
	if objects < len(files) || dir == "." { // the top directory will also get chant's JSON files
		return "its Kubernetes objects are, or would be, beside other YAML or JSON files; list them in a kustomization.yaml", objects > 0
	}
	return "", true
}

// isObject reports whether a file is a Kubernetes object. It also notes if the file shows that Flux or Argo CD deploys.
func (mf *manifestFinder) isObject(file string) bool {
	data, err := fs.ReadFile(mf.checkout.fsys, file)
	if err != nil {
		return false
	}
	switch text := string(data); {
	case strings.Contains(text, ".toolkit.fluxcd.io/"):
		mf.result.addApplier("Flux", file)
	case strings.Contains(text, "argoproj.io/") && argoObject.MatchString(text):
		mf.result.addApplier("Argo CD", file)
	}
	n, err := looseyaml.Parse(data, file)
	if err != nil || n.Get("apiVersion") == nil || n.Get("kind") == nil {
		return false
	}
	return n.Get("metadata").Get("name") != nil || n.Get("items") != nil
}

// markIncluded leaves out what a kustomization deploys as a part of itself.
func (mf *manifestFinder) markIncluded(file string, dirs map[string]string) {
	const part = "part of a kustomization"
	dir := path.Dir(file)
	data, _ := fs.ReadFile(mf.checkout.fsys, file) // the plan reports a file that cannot be read
	n, err := looseyaml.Parse(data, file)
	if err != nil || mf.layout.isSample(dir) {
		return
	}
	if looseyaml.Text(n.Get("kind")) == "Component" {
		dirs[dir] = part
	}
	for _, field := range []string{"resources", "bases", "components", "patches", "patchesStrategicMerge", "transformers", "generators"} {
		for _, ref := range looseyaml.Texts(n.Get(field)) {
			target := path.Join(dir, ref)
			if mf.checkout.has(target) {
				target = path.Dir(target)
			}
			if _, known := dirs[target]; known && target != dir {
				dirs[target] = part
			}
		}
	}
}

// includesManifests reports whether an --include could take effect on manifests.
func (s *scanner) includesManifests(matches func(dir string) bool) bool {
	return len(s.layout.dirs) == 0 && s.existing.workspace == nil && slices.ContainsFunc(slices.Collect(maps.Keys(s.manifests.kubernetes())), matches)
}

// findManifests finds the Kubernetes manifests of a repository that has no Terraform. In one with roots, manifests
// usually belong to another tool.
func (mf *manifestFinder) findManifests() {
	dirs := mf.kubernetes()
	mf.layout.indexFamilies(maps.Keys(dirs))
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		why := cmp.Or(mf.layout.excluded(dir), dirs[dir])
		if why == "" && mf.layout.isSample(dir) && !matchesDir(mf.layout.include, dir) {
			why = sampleReason
		}
		if why != "" {
			mf.result.skip(dir, why)
			continue
		}
		mf.result.Manifests = append(mf.result.Manifests, &Manifest{Dir: dir, Env: mf.layout.envOfPath(dir)})
	}
	if len(mf.result.Manifests) == 0 {
		return
	}
	mf.nameManifests()
	mf.findClusterAppliers()
	mf.result.warn("kubernetes", "These components need kubectl on the server, and KUBECONFIG in their environment's credentials. "+
		`If a tool elsewhere deploys them, such as Argo CD or Flux, turn that off first, and name it in the step's "takeOver".`, mf.result.manifestNames()...)
}

func (res *findings) manifestNames() (names []string) {
	for _, m := range res.Manifests {
		names = append(names, m.Name)
	}
	return names
}

// nameManifests starts each name with its environment, which selects its components by that prefix.
func (mf *manifestFinder) nameManifests() {
	all := mf.result.Manifests
	unnamed := onlyEnv
	if slices.ContainsFunc(all, func(m *Manifest) bool { return m.Env != "" }) {
		unnamed = sharedEnv
	}
	_, repository := mf.checkout.remote()
	taken := mf.existing.names()
	for _, m := range all {
		m.guessed = m.Env == "" && len(all) > 1
		m.Env = cmp.Or(m.Env, unnamed)
		parts := slices.DeleteFunc(strings.Split(m.Dir, "/"), manifestContainer.MatchString)
		base := (&Root{Entry: Entry{Dir: path.Join(parts...)}, Env: m.Env}).shortName()
		if base == m.Env {
			base += "-" + cmp.Or(slug(repository, 40), "app")
		}
		base = slug(base, 58) // it becomes the value of a label
		m.Name = base
		for n := 2; taken[m.Name]; n++ {
			m.Name = base + "-" + strconv.Itoa(n)
		}
		taken[m.Name] = true
		if m.guessed {
			mf.result.warn("assumed-environment", "Nothing shows the environment of these directories, so they are in "+m.Env+
				`. The environment decides who approves and which credentials run. Where it is wrong, rename the component to start with the right one.`, m.Dir)
		}
	}
}

func (mf *manifestFinder) findClusterAppliers() {
	for _, file := range mf.checkout.survey.Files {
		if _, runs := runnerOf(file); !runs || mf.layout.isSample(path.Dir(file)) {
			continue
		}
		if data, err := fs.ReadFile(mf.checkout.fsys, file); err == nil && clusterChange.Match(data) {
			mf.result.addApplier("a script or CI job", file)
		}
	}
	slices.SortFunc(mf.result.Appliers, func(a, b Finding) int { return cmp.Or(cmp.Compare(a.Why, b.Why), cmp.Compare(a.What, b.What)) })
}

// manifestsOf lists an environment's components if a prefix would also take those of another.
func (res *findings) manifestsOf(env string) (names []string) {
	if !slices.ContainsFunc(res.Manifests, func(m *Manifest) bool { return m.Env != env && strings.HasPrefix(m.Name, env+"-") }) {
		return nil
	}
	for _, m := range res.Manifests {
		if m.Env == env {
			names = append(names, m.Name)
		}
	}
	return names
}

func (rd *renderer) renderManifests() {
	for _, m := range rd.result.Manifests {
		file := m.Name + ".component.json"
		if old, err := fs.ReadFile(rd.checkout.fsys, file); err == nil {
			rd.existing.present[file] = old
		}
		step := `{"kind": "kubectl-apply", "manifest": ` + encode(m.Dir) + "}"
		rd.put(file, block("{}", "", member("name", encode(m.Name)), member("dependsOn", "[]"), member("deploy", `[{"phase": "Apply", "steps": [`+step+"]}]"))+"\n")
	}
}
