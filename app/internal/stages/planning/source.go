package planning

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// sourceHashes identify, by member, the files and settings that a plan was made from. They do not include upstream
// outputs.
type sourceHashes struct {
	// current is version 2 of the hash, which covers the content of every input file.
	current map[string]string
	// v1 is version 1, which stored approvals may have. A member has none if it uses a setting that version 1 omits.
	v1 map[string]string
	// stable is v1 where that covers every input, and current elsewhere. Fan-out and
	// component gate digests are built on it, so that an upgrade does not change them.
	stable map[string]string
}

func (s *Session) addSources(ctx context.Context, set *PlanSet, members []*member) error {
	hashes, err := s.sources(ctx, members)
	set.Sources = hashes.current
	set.SourcesV1 = hashes.v1
	return err
}

// ComponentSources returns a digest of each component's declaration, input files and variables.
func (s *Session) ComponentSources(ctx context.Context, names []string) (map[string]digest.Digest, error) {
	out := map[string]digest.Digest{}
	for _, name := range names {
		var members []*member
		for _, ref := range slices.DeleteFunc(stepref.All(s.components[name]), stepref.Ref.IsGate) {
			members = append(members, newMember(ref))
		}
		hashes, err := s.sources(ctx, members)
		if err != nil {
			return nil, err
		}
		composed, err := s.components[name].DeployDigest(s.in.Env.Name, s.in.Env.Vars, "")
		if err != nil {
			return nil, err
		}
		if out[name], err = digest.Of("component-source", digest.ObjectOf(map[string]digest.Value{
			"composition": digest.StringOf(composed.String()), "members": textMap(hashes.stable),
		})); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (s *Session) sources(ctx context.Context, members []*member) (sourceHashes, error) {
	h := sourceHashes{current: map[string]string{}, v1: map[string]string{}, stable: map[string]string{}}
	for _, m := range members {
		if err := s.addSource(ctx, h, m); err != nil {
			return h, fmt.Errorf("source of %s: %w", m.name, err)
		}
	}
	return h, nil
}

func (s *Session) addSource(ctx context.Context, h sourceHashes, m *member) error {
	if old, step := s.owner(m.Ref); old != s {
		return old.addSource(ctx, h, &member{Ref: step, name: m.name, planned: m.planned})
	}
	root, inputs := s.Scope.InputsOf(m.Ref)
	subject, err := sourceSettings(root, m, s.in.Env)
	if err != nil {
		return err
	}
	var files map[string]string
	if inputs != nil {
		if files, err = inputs.Hashes(); err != nil {
			return err
		}
	}
	move := s.Scope.Moves[m.Component.Name]
	if m.name == s.in.destroy {
		move = "removed" + s.in.unapplied // include the last change to the root, so that a new one voids the approval
	}
	v2, err := sourceV2(subject, root, files, move)
	h.current[m.name] = v2
	h.stable[m.name] = v2
	plainTerraform := s.Scope.Steps[m.ID()] == nil && s.Scope.UnitOf(m.name) == nil
	if err != nil || !plainTerraform || move != "" || needsV2(root) {
		return err
	}

	objects, ok, err := s.objectsV1(ctx, m)
	if err != nil || !ok {
		return err
	}
	subject["files"] = textMap(objects)
	d, err := digest.Of("member-source", digest.ObjectOf(subject))
	if err != nil {
		return err
	}
	h.v1[m.name] = d.String()
	if coversFiles(objects, files) {
		h.stable[m.name] = d.String()
	}
	return nil
}

// needsV2 reports whether a root has a setting that version 1 of the source hash omits.
func needsV2(root project.Root) bool {
	pinsTool := root.Binary != "" || root.Version != ""
	return pinsTool || len(root.Watch)+len(root.Volatile)+len(root.EnvVars) > 0 || root.Hooks.Any()
}

func sourceV2(settings map[string]digest.Value, root project.Root, files map[string]string, move string) (string, error) {
	v2 := maps.Clone(settings)
	v2["files"] = textMap(files)
	v2["move"] = digest.StringOf(move)
	v2["binary"] = digest.StringOf(root.Binary)
	v2["version"] = digest.StringOf(root.Version)
	v2["watch"] = textList(root.Watch)
	v2["volatile"] = textList(root.Volatile)
	if root.Hooks.Any() { // only if set, so that existing approvals keep their hashes
		v2["beforeInit"] = textList(root.Hooks.BeforeInit)
	}
	if len(root.EnvVars) > 0 {
		v2["envVars"] = textMap(root.EnvVars)
	}
	d, err := digest.Of("member-source-2", digest.ObjectOf(v2))
	return d.String(), err
}

// objectsV1 returns, by path, the git objects that version 1 of the source hash covers. ok is false if they cannot be
// listed. No approval can have a version 1 hash of this checkout then.
func (s *Session) objectsV1(ctx context.Context, m *member) (objects map[string]string, ok bool, err error) {
	root, declared := s.in.Project.Roots[m.name]
	if !declared {
		return nil, true, nil
	}
	given, err := variablesText(m, s.in.Env)
	if err != nil {
		return nil, false, err
	}
	paths, err := terraform.SourcePaths(s.in.Project.Dir, root, os.DirFS(s.in.Checkout.Dir), given)
	if err != nil {
		return nil, false, nil //nolint:nilerr // reported by ok
	}
	found, err := s.in.Client.Clone.ObjectIDs(ctx, s.in.Checkout.Commit, paths...)
	objects = map[string]string{}
	for _, name := range paths {
		objects[name] = found[name]
	}
	return objects, true, err
}

func coversFiles(objects, files map[string]string) bool {
	paths := slices.Collect(maps.Keys(objects))
	for file := range files {
		covers := func(p string) bool {
			contains := p == "." || strings.HasPrefix(file+"/", p+"/")
			return contains && objects[p] != ""
		}
		if !tfscan.IsSetting(file) && !slices.ContainsFunc(paths, covers) {
			return false
		}
	}
	return true
}

// variablesText returns a root's component and variables as text, since they may name files.
func variablesText(m *member, env project.Env) (string, error) {
	component, err := m.Component.Node.ToValue()
	if err != nil {
		return "", err
	}
	text, err := digest.ArrayOf(component, digest.ObjectOf(env.Vars)).MarshalJSON()
	return string(text), err
}

// sourceSettings returns the fields that both versions of the source hash include.
func sourceSettings(root project.Root, m *member, env project.Env) (map[string]digest.Value, error) {
	component, err := m.Component.Node.ToValue()
	return map[string]digest.Value{
		"component": component,
		"dir":       digest.StringOf(root.Dir),
		"workspace": digest.StringOf(root.Workspace),
		"backend":   textMap(root.BackendConfig),
		"varFiles":  textList(root.VarFiles),
		"vars":      digest.ObjectOf(env.Vars),
		"engine":    digest.StringOf(m.planned.Planned.Engine),
	}, err
}

func textMap(texts map[string]string) digest.Value {
	values := make(map[string]digest.Value, len(texts))
	for key, text := range texts {
		values[key] = digest.StringOf(text)
	}
	return digest.ObjectOf(values)
}

func textList(texts []string) digest.Value {
	values := make([]digest.Value, len(texts))
	for i, text := range texts {
		values[i] = digest.StringOf(text)
	}
	return digest.ArrayOf(values...)
}
