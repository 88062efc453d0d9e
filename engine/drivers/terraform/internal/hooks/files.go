package hooks

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/modules"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

var (
	varFileName = regexp.MustCompile(`\.tfvars(\.json)?$`)
	pluginName  = regexp.MustCompile(`(^|/)terraform-provi(der|sioner)-[^/]*$`)
)

// configuration is a snapshot of the files that Terraform could load from the checkout.
type configuration struct {
	// files maps paths to hashes. Times would not do, because a sandbox that switches users changes them all.
	files   map[string]string
	links   map[string]string
	modules map[string]tffiles.Module
	root    rootconfig.Root
}

func (h hookRunner) configuration(unit bool) (configuration, error) {
	tree := safefile.FS{Root: h.tf.Tree}
	c := configuration{files: map[string]string{}, links: map[string]string{}, root: rootconfig.Read(tree, h.tf.Rel, h.tf.Planner, h.tf.Target.Root.VarFiles, h.tf.Env.Pairs)}
	c.modules, _ = tffiles.Reachable(tree, h.tf.Rel, h.tf.Planner)
	return c, fs.WalkDir(tree, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		forTerragrunt := unit && path.Ext(name) == ".hcl"
		if layout.LoadedFile.MatchString(e.Name()) || h.isVarFile(name) || forTerragrunt {
			c.files[name], _ = modules.HashContent(h.tf.Tree, name) // a file that cannot be read matters only if a hook wrote it
		} else if e.Type()&fs.ModeSymlink != 0 {
			if info, err := h.tf.Tree.Stat(name); err == nil && info.IsDir() { // the link may select a module
				c.links[name], _ = h.tf.Tree.Readlink(name)
			}
		}
		return nil
	})
}

func (h hookRunner) isVarFile(name string) bool {
	return varFileName.MatchString(name) || slices.ContainsFunc(h.tf.Target.Root.VarFiles, func(file string) bool { return path.Join(h.tf.Rel, file) == name })
}

// hookFiles is the configuration that hooks changed.
type hookFiles struct {
	// files maps paths to hashes. Known secrets are masked first, because they could be guessed from a hash.
	files map[string]string
	// values has every value in the var files.
	values []string
}

// writtenSince returns the difference between two snapshots. It continues after an error, to find every value to
// mask.
func (h hookRunner) writtenSince(before, after configuration) (written hookFiles, failed error) {
	written.files = map[string]string{}
	for name := range before.files {
		if _, kept := after.files[name]; !kept {
			written.files[name] = "removed"
		}
	}
	for name, target := range after.links {
		if before.links[name] != target {
			written.files[name] = "link " + target
		}
	}
	mask := exec.Masker(slices.Concat(secrets.ForLogs(h.tf.Target.Credentials), secrets.Maskable(after.root.Secrets)))
	for _, name := range slices.Sorted(maps.Keys(after.files)) {
		old, existed := before.files[name]
		// A module that only generated code calls is not in the root's source hash, so it counts as written.
		called := after.modules[path.Dir(name)] != nil && before.modules[path.Dir(name)] == nil
		if existed && old == after.files[name] && !called {
			continue
		}
		if pluginName.MatchString(name) && after.files[name] != "" {
			written.files[name] = after.files[name]
			continue
		}
		data, err := safefile.FS{Root: h.tf.Tree}.ReadFile(name)
		text := string(data)
		if err != nil {
			failed = cmp.Or(failed, fmt.Errorf("%s wrote %s, which cannot be read (%w); write a regular file, or a relative link inside the checkout", layout.HooksField, name, err))
		} else if h.isVarFile(name) {
			public, values, ok := after.root.VarFile(name, data)
			text = public
			written.values = append(written.values, values...)
			if !ok {
				failed = cmp.Or(failed, fmt.Errorf("%s wrote %s, which is not a valid var file; run the hook by hand to see why", layout.HooksField, name))
			}
		}
		if text != "" || existed {
			written.files[name] = hashText(mask(text))
		}
	}
	return written, failed
}

func hashText(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
