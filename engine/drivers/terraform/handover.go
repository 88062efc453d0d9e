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

// handoverFiles saves a plan's files in its run directory, and restores them for the apply.
type handoverFiles struct {
	tf        *runner
	providers *installer
	backend   *stateBackend
	unit      *unit // nil unless the root is a Terragrunt unit

	// record is what the plan saved. It is set by initAsPlanned.
	record handover
}

func newHandover(tf *runner, providers *installer, b *stateBackend, u *unit) *handoverFiles {
	return &handoverFiles{tf: tf, providers: providers, backend: b, unit: u}
}

// listings are the files of the checkout and of the temporary directory.
type listings struct{ tree, tmp snapshot.Listing }

// beforePlan saves the result of init before the plan runs code that could change it.
func (h *handoverFiles) beforePlan(ctx context.Context) (before listings, err error) {
	if err := h.tf.fixPath(ctx); err != nil || h.tf.target.PlanOnly {
		return before, err
	}
	if before, err = h.listFiles(); err == nil {
		data := h.tf.realDataDir()
		err = h.saveFiles(h.tf.tree, initFiles, slices.DeleteFunc(before.tree.Names(), func(name string) bool {
			return name != data+"/terraform.tfstate" && name != data+"/"+selectionFile && !strings.HasPrefix(name, data+"/modules/")
		}))
	}
	if err != nil {
		return before, fmt.Errorf("saving the modules of root %s: %w", h.tf.target.Root.Name, err)
	}
	return before, h.providers.keepLockFile()
}

func (h *handoverFiles) listFiles() (files listings, err error) {
	if files.tree, err = snapshot.List(h.tf.tree, "."); err == nil {
		files.tmp, err = snapshot.List(h.tf.private, "tmp")
	}
	return files, err
}

// realDataDir is the data directory as a listing names it, without links.
func (r *runner) realDataDir() string {
	top, err1 := filepath.EvalSymlinks(r.target.Worktree)
	dir, err2 := filepath.EvalSymlinks(r.dir)
	rel, err3 := filepath.Rel(top, dir)
	if errors.Join(err1, err2, err3) != nil {
		rel = r.rel
	}
	return path.Join(rel, dataDir)
}

// afterPlan saves what the plan wrote, and completes and saves the handover.
func (h *handoverFiles) afterPlan(before listings, record handover) error {
	if h.tf.target.PlanOnly {
		return nil
	}
	now, err := h.listFiles()
	if err != nil {
		return fmt.Errorf("listing what the plan of root %s wrote: %w", h.tf.target.Root.Name, err)
	}
	protected := protectedIn(before.tree)
	if inModule := protected; h.unit != nil {
		if err := h.unit.saveUpstream(); err != nil {
			return fmt.Errorf("saving the inputs of root %s: %w", h.tf.target.Root.Name, err)
		}
		record.Download = h.unit.download
		protected = func(name string) bool { return inModule(name) || loadedByTerragrunt(name) }
	}
	written, removed := now.tree.Since(before.tree)
	temporary, _ := now.tmp.Since(before.tmp)
	// The sandbox's mount point for the saved plan is not the plan's work.
	temporary = slices.DeleteFunc(temporary, func(name string) bool { return within("/"+name, filepath.Join(h.tf.target.RunDir, planFile)) })
	record.Repeats = repeatsFor(h.tf.target)
	record.Inflow = h.tf.target.Inflow
	record.SecretReader = record.SecretReader || len(h.tf.target.Secrets) > 0
	record.Lock = h.providers.lockText
	record.StepVars = h.tf.stepVars
	record.Secrets = h.tf.secrets.values
	record.Removed = slices.DeleteFunc(removed, protected)
	record.Types = h.providers.types
	text, err := json.Marshal(record)
	err = errors.Join(err, h.saveFiles(h.tf.tree, treeFiles, slices.DeleteFunc(written, protected)), h.saveFiles(h.tf.private, tmpFiles, temporary))
	if err == nil {
		err = h.tf.runDir.WriteFile(handoverFile, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("saving what the plan of root %s wrote: %w", h.tf.target.Root.Name, err)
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

func (h *handoverFiles) saveFiles(from *os.Root, dir string, names []string) error {
	if err := h.tf.runDir.RemoveAll(dir); err != nil || len(names) == 0 {
		return err
	}
	if err := h.tf.runDir.Mkdir(dir, 0o700); err != nil {
		return err
	}
	to, err := h.tf.runDir.OpenRoot(dir)
	if err != nil {
		return err
	}
	return errors.Join(snapshot.Copy(from, to, names), to.Close())
}

func (h *handoverFiles) restoreFiles(dir string, to *os.Root) error {
	from, err := os.OpenRoot(filepath.Join(h.tf.target.RunDir, dir))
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
func (h *handoverFiles) initAsPlanned(ctx context.Context, sink engine.Sink) error {
	if err := h.providers.restoreLockFile(); err != nil {
		return err
	}
	text, err := h.tf.runDir.ReadFile(handoverFile)
	if err == nil {
		err = errors.Join(json.Unmarshal(text, &h.record), h.backend.forget(), h.unit.underPlannedNames(h.record.Download, func() error { return h.restoreFiles(initFiles, h.tf.tree) }))
	}
	if err != nil {
		return fmt.Errorf("restoring the modules of root %s: %w", h.tf.target.Root.Name, err)
	}
	h.backend.createsState = h.record.NewWorkspace != nil
	defer h.providers.holdCache()()
	if err := h.providers.borrowProviders(ctx); err != nil {
		return err
	}
	h.tf.stepVars, h.providers.types = h.record.StepVars, h.record.Types
	h.tf.secrets.add(h.record.Secrets)
	h.tf.target.Repeats = []digest.Value{arrayOfTexts(h.record.Repeats)}
	if cached, complete := h.providers.allCached(); complete && h.record.NewWorkspace == nil {
		err = h.providers.link(cached)
	} else if err = h.tf.tree.RemoveAll(filepath.Join(h.tf.rel, dataDir, "terraform.tfstate")); err == nil {
		err = h.backend.runInit(ctx, sink)
	}
	if err != nil {
		return err
	}
	return h.providers.writeLock(h.record.Lock)
}

// beforeApply recreates the files and paths that the plan had. What the plan wrote comes
// after init, so that it has no say in what init installs.
func (h *handoverFiles) beforeApply(ctx context.Context, sink engine.Sink) error {
	if err := h.initAsPlanned(ctx, sink); err != nil {
		return err
	}
	if h.record.replans() {
		return h.tf.fixPath(ctx) // it is planned again, from the commit's files
	}
	data := h.tf.realDataDir()
	err := h.unit.underPlannedNames(h.record.Download, func() error {
		return errors.Join(snapshot.Remove(h.tf.tree, h.record.Removed), h.restoreFiles(treeFiles, h.tf.tree), h.restoreFiles(tmpFiles, h.tf.private))
	})
	if err != nil {
		return fmt.Errorf("restoring what the plan of root %s wrote: %w", h.tf.target.Root.Name, err)
	}
	if h.tf.realDataDir() != data {
		return engine.Tell(fmt.Errorf("the plan of root %s changed a link that leads to the root's directory; nothing was applied", h.tf.target.Root.Name))
	}
	return h.tf.fixPath(ctx)
}
