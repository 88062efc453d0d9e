package scaffold

import (
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// variantFinder turns a directory into one root for each set of var files, backend files or workspace.
type variantFinder struct {
	checkout *checkout
	layout   *layout
	result   *findings

	lenders      func() map[string][]lender // caches indexLenders
	alternatives func() map[string]bool     // caches indexAlternatives
}

var (
	looseFile  = regexp.MustCompile(`\.(tfvars(\.json)?|tfbackend|backend|hcl|conf|config|cfg)$`)
	varFile    = regexp.MustCompile(`\.tfvars(\.json)?$`)
	autoFile   = regexp.MustCompile(`(^terraform|\.auto)\.tfvars(\.json)?$`)
	sampleFile = regexp.MustCompile(`(?i)(^|[-_.])(example|sample|template|dist|tftest|pkr|lock|tflint)([-_.]|$)`)
	// fillers are the words of a file's path that do not tell one variant from another.
	fillers       = `(?i:env|envs|etc|environments?|workspaces?|stages|vars?|variables|values|inputs|params|tfvars|json|hcl|conf|cfg|configs?|backends?|tfbackend|terraform|tf|auto|remote|state|s3|gcs|azurerm|common|shared|globals?|defaults?|base|main)`
	fillerWords   = regexp.MustCompile(`^(?:` + fillers + `(?:[-_]|$))*(.*?)(?:[-_]` + fillers + `)*$`)
	regionName    = regexp.MustCompile(`^[a-z]{2,12}-[a-z]+-?\d$|^(east|west|north|south|central)[a-z]+\d?$`)
	workspaceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
)

// indexLooseFiles gives each var or backend file to the nearest configuration directory above
// it. If there is none, it goes to the directory above its environment's folders, under a key
// that ends in a slash. It never leaves a directory with roots; see borrowBackends for a sibling's files.
func (lay *layout) indexLooseFiles() {
	lay.loose = map[string][]string{}
	owns, aboveRoots := map[string]bool{}, map[string]bool{".": true}
	for dir, d := range lay.dirs {
		owns[dir] = d.Declares || d.Unit != nil || d.Problem != ""
		for owns[d.path] && dir != "." {
			dir = path.Dir(dir)
			aboveRoots[dir] = true
		}
	}
	for _, file := range lay.checkout.survey.Files {
		dir, name := path.Dir(file), path.Base(file)
		settings := looseFile.MatchString(name) || tfscan.IsConfig(file) && lay.dirs[dir] == nil
		if !settings || sampleFile.MatchString(name) || cacheDir.MatchString(file) || name == unitFile ||
			lay.dirs[dir] != nil && autoFile.MatchString(name) || strings.ContainsAny(file, `:\`) {
			continue
		}
		owner := dir
		for !owns[owner] && owner != "." {
			owner = path.Dir(owner)
		}
		if owns[owner] {
			if rel := relative(owner, file); !sampleDir.MatchString(rel) && !strings.Contains("/"+rel, "/tests/") {
				lay.loose[owner] = append(lay.loose[owner], file)
			}
			continue
		}
		for owner = dir; !aboveRoots[owner] && (labelOf(path.Base(owner)) == "" || isEnvName(path.Base(owner)) || isEnvParent(path.Base(path.Dir(owner)))); {
			owner = path.Dir(owner)
		}
		lay.loose[owner+"/"] = append(lay.loose[owner+"/"], file)
	}
}

func relative(from, to string) string {
	rel, _ := filepath.Rel(from, to) // both are relative to the checkout
	return filepath.ToSlash(rel)
}

// labelOf returns the words of a path that name a variant, such as "dev" for "env/backend-dev.hcl".
func labelOf(rel string) string {
	var words []string
	for _, part := range strings.FieldsFunc(rel, func(r rune) bool { return r == '/' || r == '.' }) {
		if m := fillerWords.FindStringSubmatch(part); m != nil && m[1] != "" && !slices.Contains(words, m[1]) {
			words = append(words, m[1])
		}
	}
	return strings.Join(words, "-")
}

// fileSets holds var files and backend files by label. Those without a label serve every variant.
type fileSets struct {
	vars, backends map[string][]string
	named          map[string]bool // labels that name a variant for certain
	// folders maps the label of a file that has alternatives to the label of their folder, whose other files they
	// share.
	folders map[string]string
}

func (v *variantFinder) fileSetsOf(d *directory) fileSets {
	sets := fileSets{map[string][]string{}, map[string][]string{}, map[string]bool{}, map[string]string{}}
	for _, file := range v.layout.loose[d.path] {
		v.addFile(sets, d, file, relative(d.path, file), true)
	}
	// Files outside the directory count only where it has none of its own.
	ownVars, ownBackends := len(sets.vars) > 0, len(sets.backends) > 0 || d.State.Exact()
	for dir := d.path; dir != "."; {
		dir = path.Dir(dir)
		for _, file := range v.layout.loose[dir+"/"] {
			if backend := v.checkout.isBackendFile(d, file); backend && !ownBackends || !backend && !ownVars {
				v.addFile(sets, d, file, relative(dir, file), false)
			}
		}
	}
	if len(sets.backends) == 0 {
		v.borrowBackends(sets, d)
	}
	for _, files := range sets.vars { // a file such as common.tfvars comes first, so that the others override it
		slices.SortStableFunc(files, func(a, b string) int { return min(1, len(labelOf(path.Base(a)))) - min(1, len(labelOf(path.Base(b)))) })
	}
	if env := v.layout.envOfPath(d.path); env != "" { // drop the files of other environments
		other := func(label string, _ []string) bool { return envOfLabel(label) != "" && envOfLabel(label) != env }
		maps.DeleteFunc(sets.vars, other)
		maps.DeleteFunc(sets.backends, other)
	}
	return sets
}

// addFile adds one file to sets, under its label. rel is its path from the directory that it was found under.
func (v *variantFinder) addFile(sets fileSets, d *directory, file, rel string, own bool) {
	label, stem, folder := labelOf(rel), labelOf(path.Base(rel)), labelOf(path.Dir(rel))
	if envOfLabel(stem) == "" && !regionName.MatchString(stem) {
		switch ofRoot := !own && v.layout.dirs[path.Join(path.Dir(d.path), stem)] != nil && stem != ""; {
		case ofRoot && folder != "" && stem != path.Base(d.path):
			return
		case !ofRoot && stem != "" && (v.checkout.hasAlternative(file) || own && v.alternatives()[siblingPath(d.path, rel)]):
			if envOfLabel(folder) == "" && !regionName.MatchString(folder) {
				label = stem
			}
			sets.folders[label] = folder
		case folder != "":
			label = folder // several files of one variant
		}
	}
	switch names := v.checkout.assigned(file); {
	case v.checkout.isBackendFile(d, file):
		data, err := fs.ReadFile(v.checkout.fsys, file)
		if err == nil {
			_, err = declare.ParseBackendFile(data, file)
		}
		if err != nil {
			v.result.warn("backend-file", "A backend file is left out: "+err.Error(), d.path)
			return
		}
		sets.backends[label] = append(sets.backends[label], relative(d.path, file))
	case !varFile.MatchString(file):
		return
	case !own && !slices.ContainsFunc(names, func(name string) bool { return slices.Contains(d.Variables, name) }):
		return
	default:
		sets.vars[label] = append(sets.vars[label], relative(d.path, file))
	}
	_, alternative := sets.folders[label]
	sets.named[label] = sets.named[label] || envOfLabel(label) != "" || regionName.MatchString(label) ||
		slices.ContainsFunc(strings.Split(path.Dir(rel), "/"), isEnvParent) || sets.vars[label] != nil && sets.backends[label] != nil && !alternative
}

// labels returns the names of a directory's variants. A file whose name suggests no environment defines a variant only
// if the root cannot do without such a file.
func (sets fileSets) labels(co *checkout, d *directory) []string {
	all := slices.Concat(slices.Collect(maps.Keys(sets.vars)), slices.Collect(maps.Keys(sets.backends)))
	slices.Sort(all)
	shared := map[string]bool{"": true}
	for _, folder := range sets.folders {
		shared[folder] = true
	}
	all = slices.DeleteFunc(slices.Compact(all), func(label string) bool { return shared[label] })
	partOfOthers := map[string]bool{}
	for _, label := range all {
		if env := envOfLabel(label); env != label {
			partOfOthers[env] = true
		}
	}
	someNamed := slices.ContainsFunc(all, func(label string) bool { return sets.named[label] })
	return slices.DeleteFunc(slices.Clone(all), func(label string) bool {
		if sets.vars[label] == nil { // a backend file may serve several var files
			return partOfOthers[label]
		}
		var set []string
		for _, file := range slices.Concat(sets.vars[""], sets.vars[label]) {
			set = append(set, co.assigned(path.Join(d.path, file))...)
		}
		suffices := len(d.Unset) > 0 && !slices.ContainsFunc(d.Unset, func(name string) bool { return !slices.Contains(set, name) })
		_, alternative := sets.folders[label]
		return !sets.named[label] && (!suffices || someNamed) && (!alternative || len(lists.Among(d.Unset, set)) == 0)
	})
}

func (sets fileSets) root(dir, label string) *Root {
	r := &Root{Entry: Entry{Dir: dir}, label: label}
	shared := lists.Union([]string{""}, []string{sets.folders[label]})
	for _, key := range lists.Union(shared, []string{label}) {
		r.VarFiles, r.BackendFiles = append(r.VarFiles, sets.vars[key]...), append(r.BackendFiles, sets.backends[key]...)
	}
	if env := envOfLabel(label); sets.backends[label] == nil && !slices.Contains(shared, env) {
		r.BackendFiles = append(r.BackendFiles, sets.backends[env]...)
	}
	if own := slices.Concat(sets.backends[label], sets.vars[label]); label != "" && len(own) > 0 {
		r.labelFile, r.tenant = own[len(own)-1], !sets.named[label]
	}
	for field, files := range map[string][]string{"varFiles": r.VarFiles, "backendFiles": r.BackendFiles} {
		if slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(file, "../") }) {
			r.Guess = sortedSet(append(r.Guess, field))
		}
	}
	return r
}

// variants returns the roots of a directory: one for each environment's files or workspace.
func (v *variantFinder) variants(d *directory) ([]*Root, error) {
	var sets fileSets
	if d.Unit == nil { // a unit names its own files
		sets = v.fileSetsOf(d)
	}
	labels := sets.labels(v.checkout, d)
	if len(labels) == 0 && d.Unit == nil {
		labels = v.checkout.workspacesOf(d)
	}
	if len(labels) == 0 {
		labels = []string{""}
	}
	roots, states := make([]*Root, len(labels)), map[stateID]bool{}
	for i, label := range labels {
		roots[i] = sets.root(d.path, label)
		if err := v.layout.scanRoot(roots[i]); err != nil {
			return nil, err
		}
		states[roots[i].state()] = true
	}
	// If backend files already separate the states, no workspaces are needed.
	byBackend := !slices.ContainsFunc(labels, func(label string) bool { return sets.backends[label] == nil && sets.backends[envOfLabel(label)] == nil })
	inDefault := labels[0] == "" || len(states) == len(roots) && len(sets.vars)+len(sets.backends) > 0 && (!d.UsesWorkspace || byBackend && len(sets.backends[""]) < len(roots[0].BackendFiles))
	unusedVars := labels[0] == "" && slices.ContainsFunc(slices.Collect(maps.Keys(sets.folders)), func(label string) bool { return sets.vars[label] != nil })
	for _, r := range roots {
		if !inDefault || d.Unit == nil && (d.UsesWorkspace || unusedVars || r.tenant && !byBackend) {
			r.guess("workspace")
			r.workspaceInferred = true
		}
		if inDefault {
			continue
		}
		r.Workspace = r.label
		if !workspaceName.MatchString(r.label) {
			r.Workspace = asciiSlug(r.label, 63)
		}
		if err := v.layout.scanRoot(r); err != nil {
			return nil, err
		}
	}
	return roots, nil
}

// scanRoot scans a root with its settings, and chooses its binary.
func (lay *layout) scanRoot(r *Root) (err error) {
	d, backend := lay.dirs[r.Dir], map[string]string{}
	for _, file := range r.BackendFiles {
		data, _ := fs.ReadFile(lay.checkout.fsys, path.Join(r.Dir, file)) // loading the declaration reports a fault
		settings, _ := declare.ParseBackendFile(data, file)
		maps.Copy(backend, settings)
	}
	maps.Copy(backend, r.BackendConfig)
	r.outline = d.Outline
	if r.Workspace != "" || len(r.VarFiles)+len(backend)+len(r.vars) > 0 || r.Hooks.Any() {
		r.outline, err = lay.checkout.tree.Outline(tfscan.Request{Vars: r.stepVars(), Root: project.Root{Dir: r.Dir, Workspace: r.Workspace, VarFiles: r.VarFiles, BackendConfig: backend, Hooks: r.Hooks}})
	}
	r.Terragrunt = d.Unit != nil
	if r.Binary == "" && (d.Unit == nil || d.Unit.Binary == "") && d.usesTofu() {
		r.Binary = "tofu"
	}
	return err
}

func (lay *layout) usesTofu(dir string) bool {
	if w := lay.wrappingOf(dir); w.tofu && !w.terraform {
		return true
	}
	return slices.ContainsFunc(lay.checkout.filesIn(dir), func(file string) bool {
		if path.Dir(file) != dir || !tfscan.IsConfig(file) && path.Base(file) != ".terraform.lock.hcl" {
			return false
		}
		text, _ := fs.ReadFile(lay.checkout.fsys, file)
		return path.Ext(file) == ".tofu" || strings.Contains(string(text), `"registry.opentofu.org/`)
	})
}

// stateID is equal for roots that chant takes to have one state.
type stateID struct {
	location tfscan.Location
	settings string
}

func (r *Root) state() stateID {
	id := stateID{location: r.outline.State}
	if !id.location.Exact() {
		id.settings = r.Dir + "\n" + r.Workspace + "\n" + encode(r.BackendFiles) + encode(r.BackendConfig)
		if id.location.Backend() == "" { // a hook may generate the backend block
			id.settings += encode(r.Hooks.BeforeInit)
		}
	}
	return id
}
