package terraform

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/snapshot"
)

// What a plan leaves in its run directory for the apply, which runs in a fresh checkout.
const (
	handoverFile = "handover.json"
	initFiles    = "init-files" // modules, backend settings and the selected workspace, copied before the plan ran
	treeFiles    = "tree-files" // written by the plan in the checkout
	tmpFiles     = "tmp-files"  // written by the plan in the temporary directory
)

// handover is what an apply needs besides the saved plan, and is as secret as that.
type handover struct {
	// Lock is the lock file as the plan saw it. Terraform refuses any other.
	Lock     []byte   `json:"lock"`
	StepVars string   `json:"stepVars"`
	Secrets  []string `json:"secrets"`
	Removed  []string `json:"removed"` // from the checkout
	// NewSecrets says that the apply generates a secret which Terraform does not mask.
	NewSecrets bool `json:"newSecrets,omitempty"`
	// SecretIDs says that an ID may repeat a secret that is not known before the apply.
	SecretIDs bool `json:"secretIds,omitempty"`
	// Repeats are the secrets in the unmarked outputs that the plan was given.
	Repeats []string `json:"repeats,omitempty"`
	// Inflow and SecretReader are for a second plan, whose target does not have them.
	Inflow       *engine.Inflow `json:"inflow,omitempty"`
	SecretReader bool           `json:"secretReader,omitempty"`
	// HiddenIDs are the new objects whose ID may derive from a secret.
	HiddenIDs []string `json:"hiddenIds,omitempty"`
	// NoOutputs spares the process that reads outputs.
	NoOutputs bool `json:"noOutputs"`
	// Download is the directory in which Terragrunt put the source together.
	Download string `json:"download,omitempty"`
	// Tokens says that a provider takes a credential from a data source.
	Tokens bool `json:"tokens,omitempty"`
	// Types is set if the plan used the schema cache.
	Types usedTypes `json:"types,omitempty"`
	// NewWorkspace is the plan's digest if its workspace did not exist.
	NewWorkspace *digest.Digest `json:"newWorkspace,omitempty"`
}

// listings are the files of the checkout and of the temporary directory.
type listings struct{ tree, tmp snapshot.Listing }

// beforePlan saves the result of init before the plan runs code that could change it.
func (w *workdir) beforePlan(ctx context.Context) (before listings, err error) {
	if err := w.fixPath(ctx); err != nil || w.t.PlanOnly {
		return before, err
	}
	if before, err = w.listFiles(); err == nil {
		data := w.realDataDir()
		err = w.saveFiles(w.tree, initFiles, slices.DeleteFunc(before.tree.Names(), func(name string) bool {
			return name != data+"/terraform.tfstate" && name != data+"/"+selectionFile && !strings.HasPrefix(name, data+"/modules/")
		}))
	}
	if err != nil {
		return before, fmt.Errorf("saving the modules of root %s: %w", w.t.Root.Name, err)
	}
	return before, w.keepLockFile()
}

func (w *workdir) listFiles() (files listings, err error) {
	if files.tree, err = snapshot.List(w.tree, "."); err == nil {
		files.tmp, err = snapshot.List(w.private, "tmp")
	}
	return files, err
}

// realDataDir is the data directory as a listing names it, without links.
func (w *workdir) realDataDir() string {
	top, err1 := filepath.EvalSymlinks(w.t.Worktree)
	dir, err2 := filepath.EvalSymlinks(w.dir)
	rel, err3 := filepath.Rel(top, dir)
	if errors.Join(err1, err2, err3) != nil {
		rel = w.rel
	}
	return path.Join(rel, dataDir)
}

// afterPlan saves what the plan wrote, and completes and saves the handover.
func (w *workdir) afterPlan(before listings, h handover) error {
	if w.t.PlanOnly {
		return nil
	}
	now, err := w.listFiles()
	if err != nil {
		return fmt.Errorf("listing what the plan of root %s wrote: %w", w.t.Root.Name, err)
	}
	protected := protectedIn(before.tree)
	if inModule := protected; w.unit != nil {
		if err := w.saveUpstream(); err != nil {
			return fmt.Errorf("saving the inputs of root %s: %w", w.t.Root.Name, err)
		}
		h.Download = w.unit.download
		protected = func(name string) bool { return inModule(name) || loadedByTerragrunt(name) }
	}
	written, removed := now.tree.Since(before.tree)
	temporary, _ := now.tmp.Since(before.tmp)
	// The sandbox's mount point for the saved plan is not the plan's work.
	temporary = slices.DeleteFunc(temporary, func(name string) bool { return within("/"+name, filepath.Join(w.t.RunDir, planFile)) })
	h.Repeats = repeatsFor(w.t)
	h.Inflow = w.t.Inflow
	h.SecretReader = h.SecretReader || len(w.t.Secrets) > 0
	h.Lock, h.StepVars, h.Secrets, h.Removed = w.lockText, w.stepVars, w.secrets, slices.DeleteFunc(removed, protected)
	h.Types = w.types
	text, err := json.Marshal(h)
	err = errors.Join(err, w.saveFiles(w.tree, treeFiles, slices.DeleteFunc(written, protected)), w.saveFiles(w.private, tmpFiles, temporary))
	if err == nil {
		err = w.runDir.WriteFile(handoverFile, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("saving what the plan of root %s wrote: %w", w.t.Root.Name, err)
	}
	return nil
}

// loadedFile matches the names that Terraform loads from a module's directory.
var loadedFile = regexp.MustCompile(`\.(tf|tofu|tfvars)(\.json)?$|^terraform-provi(der|sioner)-|^\.terraform\.lock\.hcl$`)

// protectedIn returns a test for the paths that a plan may not change for its apply:
// configuration, variable files, plugins and Terraform's own data.
func protectedIn(before snapshot.Listing) func(name string) bool {
	modules := map[string]bool{}
	for name := range before {
		if loadedFile.MatchString(path.Base(name)) {
			modules[path.Dir(name)] = true
		}
	}
	return func(name string) bool {
		if _, inData, ok := strings.Cut("/"+name+"/", "/"+dataDir+"/"); ok {
			first, _, _ := strings.Cut(inData, "/")
			if inData == "modules/modules.json/" || slices.Contains([]string{"", "providers", "plugins", "plugin_path", "environment", "terraform.tfstate"}, first) {
				return true
			}
		}
		for ; name != "."; name = path.Dir(name) {
			base := path.Base(name)
			if modules[path.Dir(name)] && (base == "terraform.d" || loadedFile.MatchString(base)) {
				return true
			}
		}
		return false
	}
}

func (w *workdir) saveFiles(from *os.Root, dir string, names []string) error {
	if err := w.runDir.RemoveAll(dir); err != nil || len(names) == 0 {
		return err
	}
	if err := w.runDir.Mkdir(dir, 0o700); err != nil {
		return err
	}
	to, err := w.runDir.OpenRoot(dir)
	if err != nil {
		return err
	}
	return errors.Join(snapshot.Copy(from, to, names), to.Close())
}

func (w *workdir) restoreFiles(dir string, to *os.Root) error {
	from, err := os.OpenRoot(filepath.Join(w.t.RunDir, dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }()
	files, err := snapshot.List(from, ".")
	if err != nil {
		return err
	}
	return snapshot.Copy(from, to, files.Names())
}

// initAsPlanned gives a fresh checkout the plan's modules and providers. It starts no
// process if this driver's cache has the providers.
func (w *workdir) initAsPlanned(ctx context.Context, sink engine.Sink) error {
	if err := w.restoreLockFile(); err != nil {
		return err
	}
	text, err := w.runDir.ReadFile(handoverFile)
	if err == nil {
		err = errors.Join(json.Unmarshal(text, &w.handover), w.forget(), w.underPlannedNames(func() error { return w.restoreFiles(initFiles, w.tree) }))
	}
	if err != nil {
		return fmt.Errorf("restoring the modules of root %s: %w", w.t.Root.Name, err)
	}
	defer w.holdCache()()
	if err := w.borrowProviders(ctx); err != nil {
		return err
	}
	w.stepVars, w.types = w.handover.StepVars, w.handover.Types
	w.addSecrets(w.handover.Secrets)
	w.t.Repeats = []digest.Value{arrayOfTexts(w.handover.Repeats)}
	if cached := w.d.cache().Allowed(w.pins); cached.Cover(w.pins) && w.handover.NewWorkspace == nil {
		err = w.link(cached)
	} else if err = w.tree.RemoveAll(filepath.Join(w.rel, dataDir, "terraform.tfstate")); err == nil {
		err = w.runInit(ctx, sink)
	}
	if err != nil {
		return err
	}
	return w.writeLock(w.handover.Lock)
}

// beforeApply recreates the files and paths that the plan had. What the plan wrote comes
// after init, so that it has no say in what init installs.
func (w *workdir) beforeApply(ctx context.Context, sink engine.Sink) error {
	if err := w.initAsPlanned(ctx, sink); err != nil {
		return err
	}
	if w.handover.replans() {
		return w.fixPath(ctx) // it is planned again, from the commit's files
	}
	data := w.realDataDir()
	err := w.underPlannedNames(func() error {
		return errors.Join(snapshot.Remove(w.tree, w.handover.Removed), w.restoreFiles(treeFiles, w.tree), w.restoreFiles(tmpFiles, w.private))
	})
	if err != nil {
		return fmt.Errorf("restoring what the plan of root %s wrote: %w", w.t.Root.Name, err)
	}
	if w.realDataDir() != data {
		return engine.Tell(fmt.Errorf("the plan of root %s changed a link that leads to the root's directory; nothing was applied", w.t.Root.Name))
	}
	return w.fixPath(ctx)
}
