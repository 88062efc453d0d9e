// Package handover carries a plan's modules, providers and generated files to its apply, which runs in a fresh
// checkout.
package handover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/snapshot"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// Record has what an apply needs besides the saved plan. It is as secret as the plan.
type Record struct {
	// Lock is the lock file as the plan saw it. Terraform refuses any other.
	Lock     []byte   `json:"lock"`
	StepVars string   `json:"stepVars"`
	Secrets  []string `json:"secrets"`
	Removed  []string `json:"removed"` // the files that the plan deleted from the checkout
	// NewSecrets says that the apply generates a secret which Terraform does not mask.
	NewSecrets bool `json:"newSecrets,omitempty"`
	// SecretIDs says that an ID may repeat a secret that is not known before the apply.
	SecretIDs bool `json:"secretIds,omitempty"`
	// Repeats has the secrets inside the plan's inputs that were not marked sensitive.
	Repeats []string `json:"repeats,omitempty"`
	// Inflow and SecretReader describe the values from other roots, in case the apply has to plan again.
	Inflow       *engine.Inflow `json:"inflow,omitempty"`
	SecretReader bool           `json:"secretReader,omitempty"`
	// HiddenIDs are the new objects whose ID may derive from a secret.
	HiddenIDs []string `json:"hiddenIds,omitempty"`
	// NoOutputs says that the root has no outputs, so the apply need not read them.
	NoOutputs bool `json:"noOutputs"`
	// Download is the directory into which Terragrunt copied the source.
	Download string `json:"download,omitempty"`
	// Tokens says that a provider takes a credential from a data source.
	Tokens bool `json:"tokens,omitempty"`
	// Types is set if the plan used the schema cache.
	Types installer.UsedTypes `json:"types,omitempty"`
	// NewWorkspace is the plan's digest if its workspace did not exist.
	NewWorkspace *digest.Digest `json:"newWorkspace,omitempty"`
}

// Files saves a plan's files in its run directory, and restores them for the apply.
type Files struct {
	tf        *sandbox.Runner
	providers *installer.Installer
	backend   *backends.Backend
	unit      *terragrunt.Unit // nil unless the root is a Terragrunt unit

	// Record is what the plan saved. It is set by InitAsPlanned.
	Record Record
}

// New returns the handover of a root. u may be nil.
func New(tf *sandbox.Runner, providers *installer.Installer, b *backends.Backend, u *terragrunt.Unit) *Files {
	return &Files{tf: tf, providers: providers, backend: b, unit: u}
}

// What a plan leaves in its run directory for the apply, which runs in a fresh checkout.
const (
	handoverFile = "handover.json"
	initFiles    = "init-files" // modules, backend settings and the selected workspace, copied before the plan ran
	treeFiles    = "tree-files" // written by the plan in the checkout
	tmpFiles     = "tmp-files"  // written by the plan in the temporary directory
)

// Listings record the files of the checkout and of the temporary directory before a plan, to find what it writes.
type Listings struct{ tree, tmp snapshot.Listing }

// protectedIn returns a test for the paths that a plan may not change for its apply:
// configuration, variable files, plugins and Terraform's own data.
func protectedIn(before snapshot.Listing) func(name string) bool {
	modules := map[string]bool{}
	for name := range before {
		if layout.LoadedFile.MatchString(path.Base(name)) {
			modules[path.Dir(name)] = true
		}
	}
	return func(name string) bool {
		if _, inData, ok := strings.Cut("/"+name+"/", "/"+layout.DataDir+"/"); ok {
			first, _, _ := strings.Cut(inData, "/")
			if inData == "modules/modules.json/" || slices.Contains([]string{"", "providers", "plugins", "plugin_path", "environment", "terraform.tfstate"}, first) {
				return true
			}
		}
		for ; name != "."; name = path.Dir(name) {
			base := path.Base(name)
			loaded := base == "terraform.d" || layout.LoadedFile.MatchString(base)
			if loaded && modules[path.Dir(name)] {
				return true
			}
		}
		return false
	}
}

// Replans reports whether the apply must plan again: the saved plan has a token of the plan's credentials, or
// was made against an empty state in place of a missing workspace.
func (h Record) Replans() bool { return h.Tokens || h.NewWorkspace != nil }

// NoteGenerated records whether the apply of a plan generates secrets, which cannot be masked while it runs.
func (h *Record) NoteGenerated(plan digest.Value) {
	for _, r := range tfjson.Items(plan.Get("resource_changes")) {
		kind, _ := r.Get("type").Text()
		sensitive := r.Get("change").Get("after_sensitive")
		unknown := r.Get("change").Get("after_unknown")
		for _, name := range unknown.Keys() {
			if tfjson.AnyTrue(sensitive.Get(name)) && tfjson.AnyTrue(unknown.Get(name)) {
				h.SecretIDs = true
				losesMark := kind == "terraform_data" && name == "input" // Terraform copies it to "output" unmarked
				h.NewSecrets = h.NewSecrets || losesMark
			}
		}
	}
}

// CopyIn checks the saved plan's hash, and copies it to where the sandbox can read it.
func (h *Files) CopyIn(p engine.Planned) error {
	f, err := os.Open(p.File)
	if err != nil {
		return fmt.Errorf("opening the saved plan of root %s: %w", h.tf.Target.Root.Name, err)
	}
	defer func() { _ = f.Close() }()
	hash, err := safefile.CopyHashed(h.tf.Private, layout.SavedPlan, f, 0o444)
	if err != nil {
		return fmt.Errorf("reading the saved plan of root %s: %w", h.tf.Target.Root.Name, err)
	}
	if !safefile.SameHash(hash, p.Hash) {
		_ = h.tf.Private.Remove(layout.SavedPlan)
		return engine.Tell(fmt.Errorf("the saved plan of root %s was modified (SHA-256 %s, recorded %s); nothing was applied, plan again", h.tf.Target.Root.Name, hash, p.Hash))
	}
	return nil
}

// BeforePlan saves the result of init before the plan runs code that could change it.
func (h *Files) BeforePlan(ctx context.Context) (before Listings, err error) {
	if err := h.tf.FixPath(ctx); err != nil || h.tf.Target.PlanOnly {
		return before, err
	}
	if before, err = h.listFiles(); err == nil {
		data := h.tf.RealDataDir()
		err = h.saveFiles(h.tf.Tree, initFiles, slices.DeleteFunc(before.tree.Names(), func(name string) bool {
			return name != data+"/terraform.tfstate" && name != data+"/"+backends.SelectionFile && !strings.HasPrefix(name, data+"/modules/")
		}))
	}
	if err != nil {
		return before, fmt.Errorf("saving the modules of root %s: %w", h.tf.Target.Root.Name, err)
	}
	return before, h.providers.SaveLockFile()
}

func (h *Files) listFiles() (files Listings, err error) {
	files.tree, err = snapshot.List(h.tf.Tree, ".")
	if err == nil {
		files.tmp, err = snapshot.List(h.tf.Private, "tmp")
	}
	return files, err
}

// AfterPlan saves what the plan wrote, and completes and saves the handover.
func (h *Files) AfterPlan(before Listings, record Record) error {
	if h.tf.Target.PlanOnly {
		return nil
	}
	now, err := h.listFiles()
	if err != nil {
		return fmt.Errorf("listing what the plan of root %s wrote: %w", h.tf.Target.Root.Name, err)
	}
	protected := protectedIn(before.tree)
	if inModule := protected; h.unit != nil {
		if err := h.unit.SaveUpstream(); err != nil {
			return fmt.Errorf("saving the inputs of root %s: %w", h.tf.Target.Root.Name, err)
		}
		record.Download = h.unit.Download
		protected = func(name string) bool { return inModule(name) || terragrunt.Loads(name) }
	}
	written, removed := now.tree.Since(before.tree)
	temporary, _ := now.tmp.Since(before.tmp)
	// The sandbox's mount point for the saved plan is not the plan's work.
	temporary = slices.DeleteFunc(temporary, func(name string) bool {
		return safefile.Within("/"+name, filepath.Join(h.tf.Target.RunDir, layout.PlanFile))
	})
	record.Repeats = secrets.RepeatsFor(h.tf.Target)
	record.Inflow = h.tf.Target.Inflow
	record.SecretReader = record.SecretReader || len(h.tf.Target.Secrets) > 0
	record.Lock = h.providers.LockText
	record.StepVars = h.tf.StepVars
	record.Secrets = h.tf.Secrets.Values
	record.Removed = slices.DeleteFunc(removed, protected)
	record.Types = h.providers.Types
	text, err := json.Marshal(record)
	err = errors.Join(err, h.saveFiles(h.tf.Tree, treeFiles, slices.DeleteFunc(written, protected)), h.saveFiles(h.tf.Private, tmpFiles, temporary))
	if err == nil {
		err = h.tf.RunDir.WriteFile(handoverFile, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("saving what the plan of root %s wrote: %w", h.tf.Target.Root.Name, err)
	}
	return nil
}

func (h *Files) saveFiles(from *os.Root, dir string, names []string) error {
	if err := h.tf.RunDir.RemoveAll(dir); err != nil || len(names) == 0 {
		return err
	}
	if err := h.tf.RunDir.Mkdir(dir, 0o700); err != nil {
		return err
	}
	to, err := h.tf.RunDir.OpenRoot(dir)
	if err != nil {
		return err
	}
	return errors.Join(snapshot.Copy(from, to, names), to.Close())
}

func (h *Files) restoreFiles(dir string, to *os.Root) error {
	from, err := os.OpenRoot(filepath.Join(h.tf.Target.RunDir, dir))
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

// InitAsPlanned gives a fresh checkout the plan's modules and providers. It runs init only if the cache lacks a
// provider or the workspace is new.
func (h *Files) InitAsPlanned(ctx context.Context, sink engine.Sink) error {
	if err := h.providers.RestoreLockFile(); err != nil {
		return err
	}
	text, err := h.tf.RunDir.ReadFile(handoverFile)
	if err == nil {
		err = errors.Join(json.Unmarshal(text, &h.Record), h.backend.RemoveDataDir(), h.unit.UnderPlannedNames(h.Record.Download, func() error { return h.restoreFiles(initFiles, h.tf.Tree) }))
	}
	if err != nil {
		return fmt.Errorf("restoring the modules of root %s: %w", h.tf.Target.Root.Name, err)
	}
	h.backend.CreatesState = h.Record.NewWorkspace != nil
	defer h.providers.HoldCache()()
	if err := h.providers.BorrowProviders(ctx); err != nil {
		return err
	}
	h.tf.StepVars = h.Record.StepVars
	h.providers.Types = h.Record.Types
	h.tf.Secrets.Add(h.Record.Secrets)
	h.tf.Target.Repeats = []digest.Value{tfjson.ArrayOfTexts(h.Record.Repeats)}
	if cached, complete := h.providers.AllCached(); complete && h.Record.NewWorkspace == nil {
		err = h.providers.Link(cached)
	} else if err = h.tf.Tree.RemoveAll(filepath.Join(h.tf.Rel, layout.DataDir, "terraform.tfstate")); err == nil {
		err = h.backend.Reinit(ctx, sink)
	}
	if err != nil {
		return err
	}
	return h.providers.WriteLock(h.Record.Lock)
}

// BeforeApply recreates the files and paths that the plan had. It restores what the plan wrote after init, so
// that those files cannot affect what init installs.
func (h *Files) BeforeApply(ctx context.Context, sink engine.Sink) error {
	if err := h.InitAsPlanned(ctx, sink); err != nil {
		return err
	}
	if h.Record.Replans() {
		return h.tf.FixPath(ctx) // the apply plans again, so it needs nothing that the first plan wrote
	}
	data := h.tf.RealDataDir()
	err := h.unit.UnderPlannedNames(h.Record.Download, func() error {
		return errors.Join(snapshot.Remove(h.tf.Tree, h.Record.Removed), h.restoreFiles(treeFiles, h.tf.Tree), h.restoreFiles(tmpFiles, h.tf.Private))
	})
	if err != nil {
		return fmt.Errorf("restoring what the plan of root %s wrote: %w", h.tf.Target.Root.Name, err)
	}
	if h.tf.RealDataDir() != data {
		return engine.Tell(fmt.Errorf("the plan of root %s changed a link that leads to the root's directory; nothing was applied", h.tf.Target.Root.Name))
	}
	return h.tf.FixPath(ctx)
}

// WithoutSecretIDs removes the IDs and the outputs from an apply's log if one may repeat a secret that the apply generates.
func (h *Files) WithoutSecretIDs(sink engine.Sink) engine.Sink {
	if sink == nil || !h.Record.SecretIDs {
		return sink
	}
	sink = tfoutput.WithoutDerivedValues(sink, func(string) bool { return false })
	return func(line string) {
		if tfoutput.ResourceLine.MatchString(line) {
			line = tfoutput.ResourceID.ReplaceAllString(line, "")
		}
		sink(line)
	}
}
