package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

// TickOptions are those of `chant ci tick`.
type TickOptions struct {
	DryRun bool   `help:"Print the tags without creating them."`
	Forge  string `default:"github" placeholder:"FORGE" help:"Forge whose checks are read: github, gitlab or forgejo."`
	JSON   bool   `name:"json" help:"Print the tags as JSON."`
}

// tickResult is what a tick prints.
type tickResult struct {
	Branch string    `json:"branch"`
	DryRun bool      `json:"dryRun"`
	Tags   []tickTag `json:"tags"`
}

type tickTag struct {
	Name   string `json:"name"`
	Commit string `json:"commit"`
}

// Tick tags the commits whose required checks have passed. It takes the rules from the declaration at the branch's tip.
func Tick(ctx context.Context, h *Host, o TickOptions) error {
	c, err := h.open(ctx, o.Forge)
	if err == nil {
		err = c.shallow
	}
	if err != nil {
		return err
	}
	d, err := c.green(ctx)
	if err != nil {
		return err
	}
	g := *d.Green
	if !g.OnMerge {
		c.client.Forge, c.client.Repo, err = h.connect(ctx, &c.job)
		if err != nil {
			return err
		}
	}
	st := h.newStage()
	made, err := recording.TagGreen(ctx, st, recording.TagInput{Client: c.client, Green: g, DryRun: o.DryRun, SkipCI: !d.TagPipelines(false)})
	result := tickResult{Branch: g.Branch, DryRun: o.DryRun, Tags: []tickTag{}}
	for _, t := range made {
		result.Tags = append(result.Tags, tickTag{Name: t.Name, Commit: t.Commit})
	}
	if printed := h.out().printTick(o, result, err != nil); printed != nil {
		return errors.Join(err, printed)
	}
	if err == nil && !o.DryRun {
		var pruned int
		if pruned, err = recording.PruneGreenTags(ctx, st, c.client, g.Branch); pruned > 0 {
			h.out().progress(fmt.Sprintf("old green tags pruned: %d", pruned))
		}
		return err
	}
	return h.process().withRulesetHint(withTokenHint(err))
}

// withTokenHint adds advice to the error if GitHub refuses a tag on a commit that changes workflows. A job's own token
// may not push such a tag.
func withTokenHint(err error) error {
	var rejected *git.Rejected
	if errors.As(err, &rejected) && strings.Contains(err.Error(), "workflows") {
		return fmt.Errorf("%w; set CHANT_FORGE_TOKEN to a personal or an app token that may write workflows, and check out with that token or with persist-credentials: false", err)
	}
	return err
}

func (term printer) printTick(o TickOptions, r tickResult, failed bool) error {
	if o.JSON {
		return term.json(r)
	}
	for _, t := range r.Tags {
		term.sayf("%s", t.Name)
	}
	switch {
	case len(r.Tags) == 0 && !failed:
		term.progress("nothing to tag on " + r.Branch)
	case o.DryRun:
		term.progress("dry run: no tag was created")
	}
	return nil
}

// green fetches the branch that HEAD's declaration names and reads the declaration
// at its tip, which has ci.green.
func (c *checkout) green(ctx context.Context) (*project.Declaration, error) {
	here, err := c.client.Declaration(ctx, "HEAD")
	if err != nil {
		return nil, err
	}
	if here.Green == nil {
		return nil, undeclared(here.File, here.DefaultBranch)
	}
	if err := c.client.FetchBranch(ctx, here.Green.Branch); err != nil {
		return nil, err
	}
	tip, err := c.client.Clone.Resolve(ctx, c.trackedRef(here.Green.Branch))
	if err != nil {
		return nil, branchUnknown(here.Green.Branch)
	}
	d, err := c.client.Declaration(ctx, tip)
	if err != nil {
		return nil, err
	}
	if d.Green == nil || d.Green.Branch != here.Green.Branch {
		return nil, fmt.Errorf("%s on branch %s names a different green branch from the one checked out; check %s out", d.File, here.Green.Branch, here.Green.Branch)
	}
	return d, nil
}

// trackedRef returns the remote-tracking ref of a branch.
func (c *checkout) trackedRef(branch string) string {
	if remote := c.client.Clone.Remote(); remote != "" {
		return "refs/remotes/" + remote + "/" + branch
	}
	return "refs/heads/" + branch
}

// coded is an error with a code for machines.
type coded struct{ code, message string }

func (e *coded) Error() string { return e.message }

func undeclared(file, branch string) error {
	return &coded{code: "ci-green-undeclared", message: file + " declares no ci.green; " + snippet.NeedsGreen(file, branch)}
}

func branchUnknown(branch string) error {
	return &coded{code: "ci-branch-unknown", message: fmt.Sprintf("branch %s of ci.green was not found; fetch it, or correct ci.green.branch", branch)}
}

// LastGreenOptions are those of `chant ci last-green`.
type LastGreenOptions struct {
	JSON bool `name:"json" help:"Print JSON, and exit with 0 even if no commit is green."`
}

const lastGreenSchema = "https://intentius.io/chant/schemas/workspace/ci-last-green/v1/ci-last-green.schema.json"

type lastGreen struct {
	Schema    string         `json:"$schema"`
	Contract  int            `json:"contract"`
	Chant     string         `json:"chant"`
	Workspace lastGreenSpace `json:"workspace"`
	Branch    string         `json:"branch"`
	Ref       string         `json:"ref"`
	Commit    *lastGreenAt   `json:"commit"`
}

type lastGreenSpace struct {
	Name string `json:"name"`
	Root string `json:"root"` // relative to the checkout
	File string `json:"file"`
}

type lastGreenAt struct {
	SHA       string  `json:"sha"`
	Tag       string  `json:"tag"`
	Tagged    *string `json:"tagged"` // null for a lightweight tag
	Committed string  `json:"committed"`
}

type lastGreenError struct {
	Schema   string `json:"$schema"`
	Contract int    `json:"contract"`
	Chant    string `json:"chant"`
	Error    struct {
		Code    string `json:"code"`
		Message string `json:"message"`
	} `json:"error"`
}

// LastGreen prints the newest green commit of the green branch, as the checkout
// knows it: nothing is fetched.
func LastGreen(ctx context.Context, h *Host, o LastGreenOptions) error {
	out, err := h.lastGreen(ctx)
	switch {
	case err != nil && o.JSON:
		failed := lastGreenError{Schema: lastGreenSchema, Contract: 1, Chant: h.Version}
		failed.Error.Code, failed.Error.Message = codeOf(err), err.Error()
		if err := h.out().json(failed); err != nil {
			return err
		}
		return &ExitError{Code: Failed}
	case err != nil:
		return err
	case o.JSON:
		return h.out().json(out)
	case out.Commit == nil:
		return &ExitError{Code: Failed, Err: fmt.Errorf("no commit of %s has a valid ci/green tag; run chant ci tick to tag green commits", out.Ref)}
	}
	h.out().sayf("%s", out.Commit.SHA)
	return nil
}

// codeOf is the code of a last-green failure.
func codeOf(err error) string {
	var c *coded
	var problems project.Problems
	switch {
	case errors.As(err, &c):
		return c.code
	case errors.As(err, &problems):
		return problems[0].Code
	case errors.Is(err, project.ErrNoDeclaration):
		return project.CodeMissing
	case errors.Is(err, errNotGit):
		return "not-a-git-repository"
	case errors.Is(err, git.ErrUnknownRevision):
		return "revision-unknown"
	}
	return "failed"
}

func (h *Host) lastGreen(ctx context.Context) (lastGreen, error) {
	out := lastGreen{Schema: lastGreenSchema, Contract: 1, Chant: h.Version}
	c, err := h.open(ctx, "")
	if err != nil {
		return out, err
	}
	d, root, err := h.process().declared(c)
	if err != nil {
		return out, err
	}
	if d.Green == nil {
		return out, undeclared(d.File, d.DefaultBranch)
	}
	out.Workspace = lastGreenSpace{Name: d.Name, Root: root, File: d.File}
	out.Branch = d.Green.Branch
	tip, err := c.greenTip(ctx, &out)
	if err != nil {
		return out, err
	}
	mainline, err := repository.BranchMainline(ctx, c.client, out.Branch, tip)
	if err != nil {
		return out, err
	}
	line, err := mainline.Walk(ctx, tip, git.Walk{})
	if err != nil {
		return out, err
	}
	out.Commit, err = c.newestGreen(ctx, line)
	return out, err
}

// declared reads the declaration nearest to the working directory from the files on disk.
func (proc process) declared(c *checkout) (d *project.Declaration, root string, err error) {
	dir, err := declare.Find(proc.dir)
	if err != nil {
		return nil, "", err
	}
	d, err = declare.LoadDeclaration(func(path string) ([]byte, bool, error) {
		data, err := readRepositoryFile(filepath.Join(dir, path))
		if errors.Is(err, os.ErrNotExist) {
			return nil, false, nil
		}
		return data, err == nil, err
	})
	if err != nil {
		return nil, "", err
	}
	root, err = filepath.Rel(c.top, dir)
	return d, filepath.ToSlash(root), err
}

// greenTip returns the tip of the branch whose commits get green tags: from the remote-tracking ref, else the local
// one.
func (c *checkout) greenTip(ctx context.Context, out *lastGreen) (string, error) {
	for _, ref := range []string{c.trackedRef(out.Branch), "refs/heads/" + out.Branch} {
		tip, err := c.client.Clone.Resolve(ctx, ref)
		if err == nil {
			out.Ref = ref
			return tip, nil
		}
		if !errors.Is(err, git.ErrUnknownRevision) {
			return "", err
		}
	}
	return "", branchUnknown(out.Branch)
}

// newestGreen returns the newest of some commits that has a valid green tag, or nil.
func (c *checkout) newestGreen(ctx context.Context, line []git.Commit) (*lastGreenAt, error) {
	sha, err := repository.LastGreen(ctx, c.client, line)
	if err != nil || sha == "" {
		return nil, err
	}
	refs, err := c.client.Clone.Tags(ctx, green.GreenPrefix+sha)
	if err != nil {
		return nil, err
	}
	at := &lastGreenAt{SHA: sha, Tag: green.GreenPrefix + sha}
	for _, r := range refs {
		if r.Name == at.Tag && r.Annotated {
			tagged := isoSeconds(r.At)
			at.Tagged = &tagged
		}
	}
	for _, commit := range line {
		if commit.SHA == sha {
			at.Committed = isoSeconds(commit.CommitterTime)
		}
	}
	return at, nil
}

// isoSeconds writes an instant as git's strict ISO 8601 does, in UTC.
func isoSeconds(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05-07:00") }
