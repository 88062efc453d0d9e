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
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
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
	// Needs says, by environment, what its credentials are for.
	Needs map[string]Need `json:"-"`
	// Credentials has, by environment, the providers and backends that need credentials.
	Credentials map[string][]string `json:"-"`
	// WorkspaceFile and ConfigFile hold the declaration, and Repository is owner/name as far as the remote tells.
	WorkspaceFile, ConfigFile, Repository string `json:"-"`

	host  string        // of the remote
	green snippet.Field // the ci.green setting that must be added before anything applies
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

	label   string // distinguishes the roots of one directory, such as "dev"
	project *importedProject
	vars    map[string]string // the vars of the step that deploys it
	outline *tfscan.Outline
	// labelFile is the file that the label comes from, or "". tenant says that the label names no environment.
	labelFile string
	tenant    bool
	namedEnv  string // the environment that its path or label names, or ""
	// workspaceInferred says that the root's own files leave its Terraform workspace in doubt.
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

// scanner runs the steps of Infer. It finds the roots itself, and gives them names and environments.
type scanner struct {
	branch string // overrides the default branch
	force  bool   // ignores an existing declaration

	checkout  *checkout
	existing  *existing
	layout    *layout
	variants  *variantFinder
	manifests *manifestFinder
	ci        *ciReader
	policies  *policyImporter
	rootRules *ruleProposer
	renderer  *renderer
	result    *findings

	imported  map[string]bool // the directories of other tools' projects
	namesEnvs bool            // some root's path or files name an environment
}

func newScanner(o Options, files fs.FS) *scanner {
	co := &checkout{
		dir: o.Dir, survey: o.Survey, fsys: declare.SmallFiles(files),
		tree:     tfscan.NewTree(files), // tfscan has its own size limits
		settings: map[string][]string{}, peers: map[string]peers{},
	}
	declared := &existing{present: map[string][]byte{}, byDir: map[string][]project.Root{}}
	result := &findings{existing: declared, warned: map[[2]string]bool{}, Result: &Result{
		Roots: []*Root{}, Required: []string{}, OtherChecks: []OtherCheck{}, Appliers: []Finding{}, Envs: []Env{},
		Skipped: []Finding{}, Unparsed: []Finding{}, NotCarried: []Finding{}, Warnings: []Warning{}, Files: []File{},
	}}
	s := &scanner{branch: o.Branch, force: o.Force, checkout: co, existing: declared, result: result}
	s.layout = &layout{checkout: co, existing: declared, result: result, include: o.Include, exclude: o.Exclude}
	s.variants = &variantFinder{checkout: co, layout: s.layout, result: result}
	s.variants.lenders = sync.OnceValue(s.variants.indexLenders)
	s.variants.alternatives = sync.OnceValue(s.variants.indexAlternatives)
	s.manifests = &manifestFinder{checkout: co, existing: declared, layout: s.layout, result: result}
	s.manifests.kubernetes = sync.OnceValue(s.manifests.manifestDirs)
	s.ci = &ciReader{checkout: co, existing: declared, result: result, givenForge: o.Forge}
	s.policies = &policyImporter{checkout: co, existing: declared, result: result, serverFile: o.AtlantisRepos}
	s.rootRules = &ruleProposer{checkout: co, existing: declared, layout: s.layout, result: result}
	s.renderer = &renderer{checkout: co, existing: declared, layout: s.layout, policies: s.policies, rootRules: s.rootRules, result: result, force: o.Force}
	return s
}

// Infer scans a checkout and writes nothing. The files of the result are known to load.
// The checkout may be untrusted: Infer executes nothing, and reads nothing outside it but AtlantisRepos.
func Infer(o Options) (*Result, error) {
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	s := newScanner(o, root.FS())
	for _, step := range []func() error{s.readExisting, s.chooseBranch, s.layout.scanDirs, s.checkGlobs} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	s.result.WorkspaceFile = s.existing.workspaceFile
	s.result.ConfigFile = s.existing.configFile
	s.result.Repository = s.checkout.repository()
	s.result.host = s.checkout.webHost()
	s.layout.findTools()
	if err := s.findRoots(); err != nil {
		return nil, err
	}
	if s.isEmpty() && len(s.result.Unparsed)+len(s.existing.components) == 0 {
		s.manifests.findManifests()
	}
	if s.isEmpty() {
		return s.result.Result, ErrNoRoots
	}
	s.assignEnvs()
	s.matchDeclared()
	s.keepExcludedAsDeclared()
	s.assignNames()
	s.rootRules.exclude = lists.Without(s.layout.exclude, s.existing.exclude)
	s.ci.readChecks()
	s.guessStates()
	s.rootRules.proposeRules()
	s.link()
	s.warnAboutRoots()
	s.result.warnAboutCredentials()
	s.warnAboutPins()
	s.warnAboutBinaries()
	s.warnAboutUnused()
	if err := s.renderer.render(); err != nil {
		return nil, err
	}
	return s.result.Result, nil
}

func (s *scanner) isEmpty() bool {
	return len(s.result.Roots)+len(s.result.Manifests) == 0 && s.existing.workspace == nil
}

func (s *scanner) chooseBranch() error {
	declared := ""
	if s.existing.workspace != nil {
		declared = s.existing.branchOfFile()
	}
	if s.branch != "" && declared != "" && s.branch != declared {
		return fmt.Errorf("%s deploys branch %s; edit it there, or start again with --force", s.existing.workspaceFile, declared)
	}
	s.result.Branch = cmp.Or(s.branch, declared, s.checkout.survey.Branch)
	if s.result.Branch == "" {
		return errors.New("git does not tell the default branch; name it with --branch")
	}
	if known := s.checkout.survey.Branches; s.branch != "" && s.branch != declared && s.branch != s.checkout.survey.Branch && !slices.Contains(known, s.branch) {
		if len(known) > 0 {
			return fmt.Errorf("--branch %q: this checkout has no such branch; correct the name, or fetch or create the branch", s.branch)
		}
		s.result.warn("branch", "This checkout has no branches, so --branch could not be checked.", s.branch)
	}
	if s.branch+declared == "" && s.checkout.survey.BranchGuessed {
		s.result.warn("branch", "The checked-out branch is taken as the default branch. If it is not, run again with --force --branch NAME.", s.result.Branch)
	}
	return nil
}

// findRoots imports the projects of other tools, and then scans the directories that those do not account for.
func (s *scanner) findRoots() error {
	importers, err := s.importProjects()
	if err != nil {
		return err
	}
	for _, d := range s.layout.sortedDirs() {
		why := s.layout.notRoot(d)
		open := len(importers) == 0 || slices.ContainsFunc(importers, func(a *importer) bool { return !a.leavesOut(d.path) })
		switch {
		case s.imported[d.path]:
		case why != "":
			s.result.skip(d.path, why)
			if s.layout.excluded(d.path) == "" && d.Unit == nil && !d.called && d.State.Exact() && d.State.Backend() != "local" {
				s.result.warn("skipped-state", "These directories name a state, but look like examples or have no resources, so they are left out. Declare a real one with --include.", d.path)
			}
		case !matchesDir(s.layout.include, d.path) && !open:
			s.result.skip(d.path, "not a project of "+importers[0].top.File)
		case s.result.parses(d.path, d.Problem):
			roots, err := s.variants.variants(d)
			if err != nil {
				return err
			}
			s.result.Roots = append(s.result.Roots, roots...)
		}
	}
	s.result.Roots = slices.DeleteFunc(s.result.Roots, func(r *Root) bool { return !s.result.parses(r.Dir, r.outline.VarProblem) })
	return s.variants.followWorkspaces()
}
