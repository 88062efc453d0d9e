package kubectl

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

var (
	extensions     = []string{".yaml", ".yml", ".json"}
	kustomizations = []string{"kustomization.yaml", "kustomization.yml", "Kustomization"}
	// remote matches what kustomize downloads, even if a local path has that name.
	remote = regexp.MustCompile(`(?i)^([a-z][a-z0-9+.-]*:\S|github\.com[/:]|[a-z][a-z0-9-]*@.*[/:])`)
)

// source is the files of a manifest, by their paths in the repository.
type source struct {
	repo      fs.FS
	path      string
	kustomize bool
	files     map[string][]byte
	visited   map[string]bool // kustomization files
	secrets   []string        // values that an error from kustomize may quote
	warnings  []string
}

func (s *source) names() []string { return slices.Sorted(maps.Keys(s.files)) }

func readSource(repo fs.FS, projectDir, manifest string) (*source, error) {
	s := &source{repo: repo, files: map[string][]byte{}, visited: map[string]bool{}}
	name, isDir, err := s.locate(projectDir, manifest)
	if err != nil {
		return nil, userError("manifest: %w", err)
	}
	if !isDir && slices.Contains(kustomizations, path.Base(name)) {
		name, isDir = path.Dir(name), true
	}
	s.path, s.kustomize = name, isDir && s.kustomizationIn(name) != ""
	switch {
	case s.kustomize:
		err = s.addKustomization(name)
	case isDir:
		err = s.addDirectory(name)
	default:
		err = s.add(projectDir, manifest)
	}
	if err != nil {
		return nil, userError("%w", err)
	}
	return s, nil
}

// locate resolves a reference. Links are refused because the source hash omits their targets.
func (s *source) locate(dir, ref string) (name string, isDir bool, err error) {
	if remote.MatchString(ref) {
		return "", false, fmt.Errorf("%q is remote, so an approval cannot cover it; copy it into the repository", ref)
	}
	name = path.Join(dir, ref)
	if path.IsAbs(ref) || !fs.ValidPath(name) {
		return "", false, fmt.Errorf("%q is outside the repository; use a relative path inside it", ref)
	}
	for p := name; p != "."; p = path.Dir(p) {
		if info, err := fs.Lstat(s.repo, p); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return "", false, fmt.Errorf("%s is a symbolic link; name its target instead", p)
		}
	}
	info, err := fs.Stat(s.repo, name)
	if err != nil {
		return "", false, fmt.Errorf("%s is not in the repository; commit it or correct the path", name)
	}
	return name, info.IsDir(), nil
}

// add reads a file or a kustomization directory.
func (s *source) add(dir, ref string) error {
	name, isDir, err := s.locate(dir, ref)
	if err != nil {
		return err
	}
	if isDir {
		return s.addKustomization(name)
	}
	s.files[name], err = declare.ReadFile(s.repo, name)
	return err
}

func (s *source) addDirectory(dir string) error {
	entries, err := fs.ReadDir(s.repo, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			s.warnings = append(s.warnings, "The subdirectory "+path.Join(dir, e.Name())+" is not applied. Use a kustomization to include it.")
		} else if slices.Contains(extensions, strings.ToLower(path.Ext(e.Name()))) {
			if err := s.add(dir, "./"+e.Name()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *source) kustomizationIn(dir string) string {
	for _, name := range kustomizations {
		if _, err := fs.Lstat(s.repo, path.Join(dir, name)); err == nil {
			return name
		}
	}
	return ""
}

func (s *source) addKustomization(dir string) error {
	file := s.kustomizationIn(dir)
	if file == "" {
		return fmt.Errorf("the directory %s has no kustomization.yaml; add one or list its files", dir)
	}
	name := path.Join(dir, file)
	if s.visited[name] {
		return nil
	}
	s.visited[name] = true
	if err := s.add(dir, file); err != nil {
		return err
	}
	return s.addReferences(dir, name, s.files[name], false)
}

// references are the fields that name files in a kustomization or a built-in plugin's
// configuration. Like kustomize, encoding/json matches them in any case.
type references struct {
	generator
	Resources, Bases, Components, Crds, Configurations []string
	Generators, Transformers, Validators               []string
	PatchesStrategicMerge, Paths                       []string
	Patches, PatchesJSON6902, Replacements             []struct{ Path, Patch string }
	ConfigMapGenerator, SecretGenerator                []generator
	HelmCharts, HelmChartInflationGenerator            []struct{}
	OpenAPI                                            struct{ Path string }
	Path, TargetFilePath                               string
}

type generator struct {
	Files, Envs, Literals []string
	Env                   string
}

func (g generator) paths() []string {
	paths := append([]string{g.Env}, g.Envs...)
	for _, file := range g.Files {
		paths = append(paths, afterKey(file))
	}
	return paths
}

func afterKey(s string) string { return s[strings.Index(s, "=")+1:] }

// isInline reports whether a reference is YAML text instead of a path or URL.
func isInline(ref string) bool {
	return (strings.Contains(ref, "\n") || strings.HasPrefix(ref, "{")) && !remote.MatchString(ref)
}

func (s *source) addReferences(dir, name string, data []byte, plugin bool) error {
	docs, err := parseDocuments(name, data)
	if err != nil {
		return err
	}
	for _, doc := range docs {
		var r references
		if err := json.Unmarshal([]byte(doc.String()), &r); err != nil { //nolint:musttag // see references
			return fmt.Errorf("%s is not a valid kustomization: %w", name, err)
		}
		plugins := slices.Concat(r.Generators, r.Transformers, r.Validators)
		if len(r.HelmCharts)+len(r.HelmChartInflationGenerator) > 0 || plugin && (text(doc.Value, "apiVersion") != "builtin" || len(plugins) > 0) {
			return fmt.Errorf("%s: Helm charts and external plugins are not supported; commit their output instead", name)
		}
		if err := s.addFiles(dir, r); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, ref := range plugins {
			if err := s.addPlugin(dir, ref); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

func (s *source) addFiles(dir string, r references) error {
	refs := slices.Concat(r.Resources, r.Bases, r.Components, r.Crds, r.Configurations, r.PatchesStrategicMerge,
		r.Paths, r.paths(), []string{r.Path, r.TargetFilePath, r.OpenAPI.Path})
	for _, p := range slices.Concat(r.Patches, r.PatchesJSON6902, r.Replacements) {
		refs = append(refs, p.Path)
		s.secrets = append(s.secrets, strings.TrimSpace(p.Patch))
	}
	for _, g := range slices.Concat(r.ConfigMapGenerator, r.SecretGenerator) {
		refs = append(refs, g.paths()...)
	}
	for _, ref := range refs {
		if ref == "" || isInline(ref) {
			s.secrets = append(s.secrets, strings.TrimSpace(ref))
		} else if err := s.add(dir, ref); err != nil {
			return err
		}
	}
	for _, g := range append(r.SecretGenerator, r.generator) {
		lines := g.Literals
		for _, ref := range g.paths() {
			lines = append(lines, strings.Split(string(s.files[path.Join(dir, ref)]), "\n")...)
		}
		for _, line := range lines {
			s.secrets = append(s.secrets, strings.TrimSpace(afterKey(line)))
		}
	}
	return nil
}

func (s *source) addPlugin(dir, ref string) error {
	if isInline(ref) {
		return s.addReferences(dir, "inline plugin", []byte(ref), true)
	}
	if err := s.add(dir, ref); err != nil {
		return err
	}
	data, isFile := s.files[path.Join(dir, ref)]
	if !isFile {
		return fmt.Errorf("%s: a directory of generators or transformers is not supported; list its files", ref)
	}
	return s.addReferences(dir, ref, data, true)
}
