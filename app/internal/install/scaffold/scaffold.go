// Package scaffold infers a declaration from the files of a checkout, for `chant init`.
package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// Options say what to scan.
type Options struct {
	Dir    string // the top of the checkout
	Survey git.Survey
	// Branch and Forge override what Survey tells.
	Branch, Forge string
	// Include and Exclude are globs of directories. Each covers the directories below it.
	Include, Exclude []string
	// Force ignores an existing declaration.
	Force bool
	// AtlantisRepos is the path of the Atlantis server's repos.yaml, or "".
	AtlantisRepos string
}

// Result is what was inferred, and the files that declare it.
type Result struct {
	Branch       string       `json:"branch"`
	Forge        string       `json:"forge"`
	Roots        []*Root      `json:"roots"`
	Required     []string     `json:"requiredChecks"`
	OtherChecks  []OtherCheck `json:"otherChecks"`
	GreenOnMerge bool         `json:"greenOnMerge"`
	ReviewRules  bool         `json:"reviewRules"`
	Skipped      []Finding    `json:"skipped"`    // directories that are not roots
	Unparsed     []Finding    `json:"unparsed"`   // roots that could not be read
	NotCarried   []Finding    `json:"notCarried"` // settings of atlantis.yaml and digger.yml
	Warnings     []Warning    `json:"warnings"`
	Files        []File       `json:"files"`
	// Appliers are the tools and jobs that apply today. Why is the file that shows it.
	Appliers []Finding `json:"appliers"`
	// Envs are all environments of the resulting declaration.
	Envs []Env `json:"envs"`
	// Manifests are declared only in a repository without roots.
	Manifests []*Manifest `json:"manifests,omitempty"`
	// CodeOwners is the file whose owners a new declaration asks for, or "".
	CodeOwners string `json:"codeowners,omitempty"`
	// Needs is by environment.
	Needs map[string]Need `json:"-"`
	// Credentials has, by environment, the providers and backends that need some.
	Credentials map[string][]string `json:"-"`
	// WorkspaceFile and ConfigFile hold the declaration, and Repository is owner/name as far as the remote tells.
	WorkspaceFile, ConfigFile, Repository string `json:"-"`

	host  string         // of the remote
	green settings.Field // what the declaration lacks to apply
}

// Env is an environment with its inherited settings. Without Approvers, any writer may approve.
type Env struct {
	Name         string           `json:"name"`
	After        project.EnvNames `json:"after,omitempty"`
	Approvers    []string         `json:"approvers,omitempty"`
	ApplyOnMerge bool             `json:"applyOnMerge"`
}

// OtherCheck is a check that cannot be required. Another file may have one of the same name that can.
type OtherCheck struct {
	cifiles.Check

	File string `json:"file"`
}

// Root is one inferred root. Declared says that the declaration had it before.
type Root struct {
	Entry

	Name       string `json:"name"`
	Env        string `json:"env"`
	Declared   bool   `json:"declared"`
	Terragrunt bool   `json:"terragrunt"`
	// Follows lists the roots whose state or Terragrunt outputs it uses.
	Follows []string `json:"follows,omitempty"`
	// Rule is the pattern of the new rule that declares it, and Guess lists the settings that are guessed.
	Rule  string   `json:"rule,omitempty"`
	Guess []string `json:"guess,omitempty"`

	label   string // tells it from the other roots of its directory
	project *importedProject
	vars    map[string]string // of its step
	outline *tfscan.Outline
	// labelFile is the file that the label comes from, or "". tenant says that the label names no environment.
	labelFile string
	tenant    bool
	namedEnv  string // what its path or label names, or ""
	// workspaceInferred says that its own files leave the workspace in doubt.
	workspaceInferred bool
	// numbered says that it is in prod by a name such as prod02, which a rule cannot express.
	numbered bool
}

// Entry is a root as chant.config.json has it.
type Entry struct {
	Dir           string            `json:"dir"`
	Workspace     string            `json:"workspace,omitempty"`
	VarFiles      []string          `json:"varFiles,omitempty"`
	BackendFiles  []string          `json:"backendFiles,omitempty"`
	BackendConfig map[string]string `json:"backendConfig,omitempty"`
	Binary        string            `json:"binary,omitempty"`
	Version       string            `json:"version,omitempty"`
	Watch         []string          `json:"watch,omitempty"`
	DependsOn     []string          `json:"dependsOn,omitempty"`
	Order         int               `json:"order,omitempty"`
	Hooks         project.Hooks     `json:"hooks,omitzero"`
}

// Finding says why a directory or a setting was left out.
type Finding struct {
	What string `json:"what"`
	Why  string `json:"why"`
}

// Warning is something to fix before the first apply. Its code is stable.
type Warning struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	// About lists the roots, files or names that it concerns.
	About []string `json:"about,omitempty"`
}

// File is a file to write, at the top of the checkout.
type File struct {
	Name    string `json:"name"`
	Action  string `json:"action"` // create, update or replace
	Content string `json:"content"`
}

// ErrNoRoots is returned with a Result that says what was skipped.
var ErrNoRoots = errors.New("found no Terraform root, Terragrunt unit or Kubernetes manifest to declare")

// scanner is the state of one call of Infer.
type scanner struct {
	Options

	result   *Result
	fsys     fs.FS
	tree     *tfscan.Tree
	dirs     map[string]*directory
	loose    map[string][]string // var and backend files, by the directory that may use them
	settings map[string][]string // see assigned
	peers    map[string]peers    // by directory and extension
	existing *existing
	policies atlantisPolicies
	imported map[string]bool     // the directories of projects
	warned   map[[2]string]bool  // by message and subject
	wrappers map[string]wrapping // by the directory that they serve

	// rules and exclude are new entries of the config. unlistedStacks have units that cannot be told.
	rules          []ruleEntry
	exclude        []string
	unlistedStacks []string

	families  map[string]bool // see family
	namesEnvs bool            // some root's path or files name an environment

	kubernetes     func() map[string]string   // manifestDirs, which reads every YAML file
	lenders        func() map[string][]lender // indexLenders
	alternatives   func() map[string]bool     // indexAlternatives
	ownersProblems []string                   // why CODEOWNERS is not used
}

// Infer scans a checkout and writes nothing. The files of the result are known to load.
// The checkout may be untrusted: Infer executes nothing, and reads nothing outside it but AtlantisRepos.
func Infer(o Options) (*Result, error) {
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	s := &scanner{Options: o, fsys: declare.SmallFiles(root.FS()), settings: map[string][]string{}, warned: map[[2]string]bool{}, result: &Result{
		Roots: []*Root{}, Required: []string{}, OtherChecks: []OtherCheck{}, Appliers: []Finding{}, Envs: []Env{},
		Skipped: []Finding{}, Unparsed: []Finding{}, NotCarried: []Finding{}, Warnings: []Warning{}, Files: []File{},
	}}
	s.tree = tfscan.NewTree(root.FS()) // it has its own limits
	s.kubernetes = sync.OnceValue(s.manifestDirs)
	s.lenders = sync.OnceValue(s.indexLenders)
	s.alternatives = sync.OnceValue(s.indexAlternatives)
	for _, step := range []func() error{s.readExisting, s.chooseBranch, s.scanDirs, s.checkGlobs} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	s.result.WorkspaceFile = s.existing.workspaceFile
	s.result.ConfigFile = s.existing.configFile
	s.result.Repository = s.repository()
	s.result.host = s.webHost()
	s.findTools()
	if err := s.findRoots(); err != nil {
		return nil, err
	}
	if s.isEmpty() && len(s.result.Unparsed)+len(s.existing.components) == 0 {
		s.findManifests()
	}
	if s.isEmpty() {
		return s.result, ErrNoRoots
	}
	s.assignEnvs()
	s.matchDeclared()
	s.keepExcludedAsDeclared()
	s.assignNames()
	s.exclude = lists.Without(s.Exclude, s.existing.exclude)
	s.readChecks()
	s.guessStates()
	s.proposeRules()
	s.link()
	s.warnAboutRoots()
	s.warnAboutCredentials()
	s.warnAboutPins()
	s.warnAboutBinaries()
	s.warnAboutUnused()
	if err := s.render(); err != nil {
		return nil, err
	}
	return s.result, nil
}

func (s *scanner) isEmpty() bool {
	return len(s.result.Roots)+len(s.result.Manifests) == 0 && s.existing.workspace == nil
}

func (s *scanner) chooseBranch() error {
	declared := ""
	if s.existing.workspace != nil {
		declared = s.branchOfFile()
	}
	if s.Branch != "" && declared != "" && s.Branch != declared {
		return fmt.Errorf("%s deploys branch %s; edit it there, or start again with --force", s.existing.workspaceFile, declared)
	}
	if s.result.Branch = cmp.Or(s.Branch, declared, s.Survey.Branch); s.result.Branch == "" {
		return errors.New("git does not tell the default branch; name it with --branch")
	}
	if known := s.Survey.Branches; s.Branch != "" && s.Branch != declared && s.Branch != s.Survey.Branch && !slices.Contains(known, s.Branch) {
		if len(known) > 0 {
			return fmt.Errorf("--branch %q: this checkout has no such branch; correct the name, or fetch or create the branch", s.Branch)
		}
		s.warn("branch", "This checkout has no branches, so --branch could not be checked.", s.Branch)
	}
	if s.Branch+declared == "" && s.Survey.BranchGuessed {
		s.warn("branch", "The checked-out branch is taken as the default branch. If it is not, run again with --force --branch NAME.", s.result.Branch)
	}
	return nil
}

// findRoots takes the projects of other tools, and then the directories that they leave open.
func (s *scanner) findRoots() error {
	importers, err := s.importProjects()
	if err != nil {
		return err
	}
	for _, d := range s.sortedDirs() {
		why := s.notRoot(d)
		open := len(importers) == 0 || slices.ContainsFunc(importers, func(a *importer) bool { return !a.leavesOut(d.path) })
		switch {
		case s.imported[d.path]:
		case why != "":
			s.skip(d.path, why)
			if s.excluded(d.path) == "" && d.Unit == nil && !d.called && d.State.Exact() && d.State.Backend() != "local" {
				s.warn("skipped-state", "These directories name a state, but look like examples or have no resources, so they are left out. Declare a real one with --include.", d.path)
			}
		case !matchesDir(s.Include, d.path) && !open:
			s.skip(d.path, "not a project of "+importers[0].top.File)
		case s.parses(d.path, d.Problem):
			roots, err := s.variants(d)
			if err != nil {
				return err
			}
			s.result.Roots = append(s.result.Roots, roots...)
		}
	}
	s.result.Roots = slices.DeleteFunc(s.result.Roots, func(r *Root) bool { return !s.parses(r.Dir, r.outline.VarProblem) })
	return s.followWorkspaces()
}

// parses reports a directory's problem, if it has one.
func (s *scanner) parses(dir, problem string) bool {
	if problem != "" && !slices.Contains(s.result.Unparsed, Finding{dir, problem}) {
		s.result.Unparsed = append(s.result.Unparsed, Finding{dir, problem})
	}
	return problem == ""
}

func (s *scanner) skip(dir, why string) {
	s.result.Skipped = append(s.result.Skipped, Finding{dir, why})
}

// warn adds to an earlier warning with the same message.
func (s *scanner) warn(code, message string, about ...string) {
	i := slices.IndexFunc(s.result.Warnings, func(w Warning) bool { return w.Message == message })
	if i < 0 {
		i = len(s.result.Warnings)
		s.result.Warnings = append(s.result.Warnings, Warning{Code: code, Message: message})
	}
	for _, name := range about {
		if key := [2]string{message, name}; !s.warned[key] {
			s.warned[key] = true
			s.result.Warnings[i].About = append(s.result.Warnings[i].About, name)
		}
	}
}

// added returns the roots that the declaration does not have yet.
func (s *scanner) added() []*Root {
	return slices.DeleteFunc(slices.Clone(s.result.Roots), func(r *Root) bool { return r.Declared })
}
