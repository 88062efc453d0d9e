package backends

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
)

// backendConfig returns the settings to pass to init. A pull request's own workspace (see Target.Apart) gets a
// directory to itself, because init creates a missing workspace only if it finds no other.
func (b *Backend) backendConfig() (map[string]string, error) {
	root := b.tf.Target.Root
	if len(b.tf.Target.Apart) == 0 {
		return root.BackendConfig, nil
	}
	settings := maps.Clone(root.BackendConfig)
	switch kind := b.tf.RootConfig.Backend; {
	case kind == "s3":
		if settings == nil {
			settings = map[string]string{}
		}
		settings["workspace_key_prefix"] = root.Workspace
	case kind == "local" && settings["workspace_dir"] != "":
		settings["workspace_dir"] = filepath.Join(settings["workspace_dir"], root.Workspace)
	default:
		return nil, b.notIsolated("its backend is %q; use s3, or local with a workspace_dir in backendConfig where the root is declared: only these are known to separate its state from the declared environments", kind)
	}
	return settings, nil
}

// makeIsolatedDir creates the directory of a pull request's local workspace, which the init of a plan may not
// write. The workspace then exists, so its first apply can be in a group.
func (b *Backend) makeIsolatedDir(settings map[string]string) error {
	if len(b.tf.Target.Apart) == 0 || b.tf.RootConfig.Backend != "local" {
		return nil
	}
	dir := filepath.Join(settings["workspace_dir"], b.tf.Target.Root.Workspace)
	i := slices.IndexFunc(b.tf.Config.Writable, func(writable string) bool { return safefile.Within(writable, dir) })
	if i < 0 {
		return nil // CheckState refuses a directory that is not writable
	}
	if err := makeDirBelow(b.tf.Config.Writable[i], dir); err != nil {
		return fmt.Errorf("creating the workspace of root %s: %w", b.tf.Target.Root.Name, err)
	}
	return nil
}

// makeDirBelow creates dir without following a link out of top.
func makeDirBelow(top, dir string) error {
	rel, err := filepath.Rel(top, dir)
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(top)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return root.MkdirAll(rel, 0o755)
}

func (b *Backend) notIsolated(format string, args ...any) error {
	return engine.Tell(fmt.Errorf("root %s is not run in workspace %s: %s", b.tf.Target.Root.Name, b.tf.Target.Root.Workspace, fmt.Sprintf(format, args...)))
}

// Location identifies where an initialised root stores its state. Two roots with the same location share a
// state.
func (b *Backend) Location() (string, error) {
	if len(b.tf.Target.Apart) > 0 {
		return b.isolatedLocation()
	}
	if b.tf.IsStateless() {
		return "estate:" + b.tf.RootConfig.Estate, nil
	}
	kind, config, err := b.Settings()
	if err != nil {
		return "", err
	}
	if kind == "" && b.NewWorkspace { // init saved no settings
		return "", nil
	}
	path, err := b.LocalState()
	switch {
	case err != nil:
		return "", err
	case path == "": // not the local backend
		d, err := digest.Of("terraform-backend", digest.ArrayOf(digest.StringOf(kind), digest.StringOf(b.tf.Target.Root.Workspace), digest.StringOf(config.String())))
		return d.String(), err
	case !filepath.IsAbs(path):
		path = filepath.Join(b.tf.Rel, path)
	}
	return "local:" + path, nil
}

// isolatedLocation returns the location of a pull request's workspace. It fails unless that state is separate
// from those of the declared roots in Target.Apart, and the sandbox cannot write to theirs.
func (b *Backend) isolatedLocation() (string, error) {
	if len(b.tf.Target.Apart) == 0 {
		return "", nil
	}
	kind, config, err := b.Settings()
	if err != nil {
		return "", err
	}
	name := b.tf.Target.Root.Workspace
	for _, other := range b.tf.Target.Apart {
		if other.Workspace == name {
			return "", b.notIsolated("root %s is declared with the same workspace; give it another", other.Name)
		}
		for key, value := range other.BackendConfig {
			if slices.Contains(strings.Split(filepath.ToSlash(value), "/"), name) {
				return "", b.notIsolated("the backendConfig %q of root %s names it; rename that", key, other.Name)
			}
			if isStatePath(other.Workspace, key) && b.tf.Config.MayWrite(value) {
				return "", b.notIsolated("it can write to the state directory of root %s; use a different directory (writablePaths of the server's configuration, --writable on the command line)", other.Name)
			}
		}
	}
	place, ok := workspaceLocation(kind, config, name)
	if !ok {
		return "", b.notIsolated("its backend %q could lead out of the workspace's own folder; give it a plain key, without \"..\"", kind)
	}
	return place, nil
}

// isStatePath reports whether a setting of the local backend locates the state of a workspace.
func isStatePath(workspace, key string) bool {
	if workspace == "" || workspace == "default" {
		return key == "path"
	}
	return key == "workspace_dir"
}

// workspaceLocation returns where a backend stores a named workspace. It reports false if the settings could
// lead elsewhere, or if no test covers the backend.
func workspaceLocation(kind string, config digest.Value, workspace string) (string, bool) {
	text := func(key string) string {
		s, _ := config.Get(key).Text()
		return s
	}
	switch kind {
	case "local": // path is ignored in a named workspace
		dir := text("workspace_dir")
		return "local:" + filepath.Join(dir, workspace), filepath.IsAbs(dir) && filepath.Base(dir) == workspace
	case "s3":
		// The parts are joined as a path, so that one with ".." would lead out of the
		// workspace's folder and onto any key of the bucket.
		key := strings.Join([]string{text("workspace_key_prefix"), workspace, text("key")}, "/")
		return "s3:" + text("bucket") + "/" + key, text("key") != "" && path.Join(key) == key && strings.HasPrefix(key, workspace+"/")
	}
	return "", false
}
