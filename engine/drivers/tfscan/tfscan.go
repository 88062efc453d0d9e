// Package tfscan finds out, from a checkout alone, what a Terraform root depends on:
// the files it can read, where its state is, and which other states it reads.
//
// It runs no program. Expressions are evaluated to the set of values they may have, and
// what cannot be told widens the result, so a root is planned too often rather than too
// seldom.
package tfscan

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// Request names a root and what its step passes to it.
type Request struct {
	ProjectDir string // relative to the checkout
	Root       project.Root
	Vars       map[string]digest.Value
	// Unknown lists the variables whose value, or a part of it, is known only at plan time.
	Unknown []string
	// Environ is the whole environment of a run, or nil if that is not known. A scan with it is not cached.
	Environ map[string]string
}

// Root is the result of scanning one root.
type Root struct {
	Inputs *Inputs
	// State is where the root stores its state.
	State Location
	// BackendFile declares the backend. It is empty if no file does.
	BackendFile string
	// Outputs are the names of the declared outputs, sorted.
	Outputs []string
	// Sensitive are those of Outputs that are declared so.
	Sensitive []string
	// RemoteStates are those of the root and its local modules, sorted by address.
	RemoteStates []*RemoteState
	// Uses are the other directories whose modules or terragrunt.hcl the root evaluates, sorted.
	Uses []string
	// Unit is nil unless the root is a Terragrunt unit.
	Unit *Unit
	// Empty says that the root certainly declares no resource.
	Empty bool
	// UsesGit says that the root's code queries git, and UsesName that it reads the name of the clone's directory.
	UsesGit, UsesName bool
	// SelectsWorkspace says that one of the root's files has a command that selects a Terraform workspace.
	SelectsWorkspace bool
	// OverLimit names a file that is too large or too deep to parse, and the limit. The root must not be planned.
	OverLimit string
	// Unparsed is the first syntax error in the Terraform files of its own directory, or "".
	Unparsed string

	// computedState says that any input can change State. Otherwise the backend's settings are literals in
	// backendTarget, which is BackendFile with links resolved.
	computedState bool
	backendTarget string
}

// PlacesState reports whether a change to a file can change where the root stores its state.
func (r *Root) PlacesState(file string) bool {
	return file == r.BackendFile || file == r.backendTarget || (r.computedState || tffiles.IsOverride(file)) && r.Inputs.Touched([]string{file})
}

// StateUnknown reports whether State is only the default, because a file that may have the backend does not parse.
func (r *Root) StateUnknown() bool {
	return r.Unparsed != "" && r.BackendFile == "" && r.State.InCheckout()
}

// ShownState is Location.Shown of State, or * if that is not known.
func (r *Root) ShownState() string {
	if r.StateUnknown() {
		return "*"
	}
	return r.State.Shown()
}

// RemoteState is one terraform_remote_state block, with all of its instances.
type RemoteState struct {
	Address   string // without instance keys
	Locations []Location

	outputs map[string]bool
	all     bool
}

// Outputs lists the outputs that the root uses. If all is true, it may use any.
func (r *RemoteState) Outputs() (names []string, all bool) {
	return slices.Sorted(maps.Keys(r.outputs)), r.all
}

// Scan scans one root. Configuration that does not parse is searched as text: reporting
// syntax errors is left to the plan.
func (t *Tree) Scan(req Request) (*Root, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	root := t.cachedScan(req)
	if root == nil {
		root = t.scanRoot(req)
	}
	return root, t.err
}

// manyRoots is the number from which a second processor is worth parsing shared modules twice.
const manyRoots = 256

// ScanAll is Scan for each request.
func (t *Tree) ScanAll(requests []Request) ([]*Root, error) {
	type share struct {
		tree     *Tree
		from, to int
	}
	shares := []share{{t, 0, len(requests)}}
	if half := len(requests) / 2; len(requests) >= manyRoots {
		shares = []share{{t, 0, half}, {t.twin(), half, len(requests)}}
	}
	roots := make([]*Root, len(requests))
	var failures parallel.Errors
	parallel.Each(len(shares), shares, func(s share) {
		for i := s.from; i < s.to; i++ {
			var err error
			if roots[i], err = s.tree.Scan(requests[i]); err != nil {
				failures.Add(fmt.Errorf("reading root %s: %w", requests[i].Root.Name, err))
				return
			}
		}
	})
	return roots, failures.First()
}

// scanRoot scans a root without the cache, and frees the data that only a running scan needs.
func (t *Tree) scanRoot(req Request) *Root {
	root, _ := t.scan(req)
	root.Inputs.pending, root.Inputs.parsed = nil, nil
	return root
}

func (t *Tree) newScan(req Request) *scan {
	return &scan{tree: t, req: req, inputs: newInputs(t, req), budget: budget, consumed: map[consumption]bool{}}
}

func (t *Tree) scan(req Request) (*Root, *scan) {
	s := t.newScan(req)
	root := s.run()
	if s.budget >= 0 {
		t.narrowRemoteStates(req, root.RemoteStates)
	}
	return root, s
}

func (s *scan) run() *Root {
	t, req := s.tree, s.req
	in, top := s.inputs, s.rootModule()
	root := &Root{Inputs: in, BackendFile: top.config.backendFile, Unparsed: top.config.syntaxError}
	modules := []*module{top}
	if stack := s.stackOf(top.dir); stack != nil || t.exists(path.Join(top.dir, unitName)) {
		modules = s.scanUnit(root, top, stack)
	}
	root.Empty = top.config.empty() && (root.Unit == nil || root.Unit.Empty)
	root.computedState = root.Unit != nil || top.config.backend != nil && len(top.config.backend.Variables()) > 0
	root.backendTarget, _ = t.resolve(root.BackendFile)
	for _, m := range modules {
		in.rootDir = m.dir // a unit runs in a copy of its source
		m.evaluate()
		for _, b := range m.config.ofKind("output") {
			root.Outputs = append(root.Outputs, b.name)
			if value, _ := m.argument(b, "sensitive").certain(); b.args["sensitive"] != nil && value != "false" {
				root.Sensitive = append(root.Sensitive, b.name)
			}
		}
	}
	in.rootDir = top.dir
	slices.Sort(root.Outputs)
	if root.Unit == nil {
		root.State = top.backend()
	} else if s.budget < 0 {
		root.Unit.Problem = "its configuration is too large to find its dependencies; simplify it"
	}
	root.RemoteStates = s.states
	slices.SortFunc(root.RemoteStates, func(a, b *RemoteState) int { return digest.Compare(a.Address, b.Address) })
	if s.budget < 0 {
		in.add(".", withDocs)
		for _, state := range s.states {
			state.all = true
		}
	}
	for _, glob := range req.Root.Watch {
		in.watch(path.Join(req.ProjectDir, glob))
	}
	if matched := req.Root.Origin.Path; matched != "" && root.Unit.generated() == nil {
		in.add(path.Join(req.ProjectDir, matched), withoutDocs)
	}
	// Roots that are declared by name keep the var files of other roots as inputs, because their approvals are bound to
	// hashes that include those files.
	in.ownVarFiles = req.Root.Origin.Rule != "" && root.Unit == nil
	root.Uses = s.uses()
	s.scanHooks(root)
	in.expand()
	root.UsesName, root.OverLimit = s.usesName, s.overLimit
	t.findCommands(root)
	return root
}

func (s *scan) uses() (dirs []string) {
	for _, m := range s.modules {
		dirs = append(dirs, m.dir)
	}
	for file := range s.inputs.parsed {
		if path.Base(file) == unitName {
			dirs = append(dirs, path.Dir(file))
		}
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool { return dir == s.modules[0].dir })
	return slices.Compact(slices.Sorted(slices.Values(dirs)))
}

// budget bounds the work on one root, in bytes of text; a step counts as stepCost. The
// configuration comes from a pull request and is evaluated outside the sandbox.
const (
	budget   = 256 << 20
	stepCost = 64
)

// scan is the state of one call of Scan.
type scan struct {
	tree     *Tree
	req      Request
	inputs   *Inputs
	states   []*RemoteState
	modules  []*module // the root module comes first
	budget   int
	depth    int
	usesName bool
	exact    bool // see narrowRemoteStates
	consumed map[consumption]bool

	overLimit string

	// These collect the root's Needs.
	found    Needs
	profiles value
	varFiles []string
}

func (s *scan) spend(n int) bool {
	s.budget -= n
	return s.budget >= 0
}
