package demo

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

// loop is what a new user gets: a change that applies as approved, and one whose plan outgrows its approval.
func (p *play) loop() script {
	return script{
		opening: "Create a repository with CI and two Terraform roots, envs/dev/app and envs/prod/app, and apply both by hand",
		world:   p.newUser,
		scenes:  []func(context.Context) error{p.declared, p.approved, p.outgrown},
		end:     "Done: chant applied what alice approved, and nothing else",
	}
}

// declared merges the declaration after a review. Pushed directly, it would be an unapproved merge in the next plan.
func (p *play) declared(ctx context.Context) error {
	files, err := p.declaration(ctx)
	if err != nil {
		return err
	}
	if _, err := p.Repo.Commit("configure", files, p.Bob); err != nil {
		return err
	}
	pr, err := p.Repo.OpenPullRequest(p.Bob, "configure", "main", "Configure chant")
	if err != nil {
		return err
	}
	p.say("bob runs `chant init`, and opens pull request #%d with its two files. %s finds the roots, and %s has the rules:", pr.Number, configFile, workspaceFile)
	p.list(files[workspaceFile])
	if _, err := p.awaitOneNote(ctx, pr, "no changes"); err != nil {
		return err
	}
	if err := p.pressApprove(ctx, pr, "no changes"); err != nil {
		return err
	}
	if _, err := p.awaitOneNote(ctx, pr, "; approved"); err != nil {
		return err
	}
	merge, err := pr.Merge("merge", p.Bob)
	if err != nil {
		return err
	}
	p.say("chant finds both states and has nothing to apply. alice presses Approve, and bob merges")
	if err := p.green(ctx, merge); err != nil {
		return err
	}
	return p.awaitStage(ctx, pr, project.StageApply, "nothing to apply")
}

// approved takes one change through both environments with one review.
func (p *play) approved(ctx context.Context) error {
	release := [2]string{"version 1.0", "version 1.1"}
	pr, err := p.propose("release", edits{appFile(dev): release, appFile(prod): release})
	if err != nil {
		return err
	}
	p.say("bob opens pull request #%d: version 1.1 for dev and prod", pr.Number)
	merge, err := p.reviewedAndMerged(ctx, pr)
	if err != nil {
		return err
	}
	if err := p.green(ctx, merge); err != nil {
		return err
	}
	if err := p.tells(ctx, pr, "chant plans again. The approval covers both plans, so it applies dev and then prod", "applied in dev and prod"); err != nil {
		return err
	}
	return errors.Join(p.check(appIn(dev), "release", "version 1.1"), p.check(appIn(prod), "release", "version 1.1"), p.checkOrder())
}

// outgrown changes prod after the review, so the merge's plan has a change that nobody has seen.
func (p *play) outgrown(ctx context.Context) error {
	deployed, err := p.Repo.ReadFile("main", appFile(prod))
	if err != nil {
		return err
	}
	pr, err := p.propose("patch", edits{appFile(prod): {"version 1.1", "version 1.2"}})
	if err != nil {
		return err
	}
	p.say("bob opens pull request #%d: version 1.2 for prod", pr.Number)
	merge, err := p.reviewedAndMerged(ctx, pr)
	if err != nil {
		return err
	}
	if err := p.applyByHand(ctx, Root{Name: appIn(prod)}, strings.Replace(deployed, "2 replicas", "8 replicas", 1)); err != nil {
		return err
	}
	p.say("while CI runs, someone scales prod from 2 to 8 replicas by hand")
	if err := p.green(ctx, merge); err != nil {
		return err
	}
	if err := p.tells(ctx, pr, "chant plans again. This plan would also scale prod down, which nobody approved, so chant asks again", "chant approve green-"); err != nil {
		return err
	}
	return errors.Join(p.check(appIn(prod), "capacity", "8 replicas"), p.check(appIn(prod), "release", "version 1.1"))
}

// reviewedAndMerged has a pull request approved and merged, and returns once the merge is recorded and waits for CI.
func (p *play) reviewedAndMerged(ctx context.Context, pr *forgetest.Pull) (merge string, err error) {
	if err := p.tells(ctx, pr, "chant plans it, and writes a note with a row for each environment", "Press **Approve**."); err != nil {
		return "", err
	}
	if err := p.pressApprove(ctx, pr, "nothing to destroy"); err != nil {
		return "", err
	}
	if err := p.tells(ctx, pr, "alice presses Approve", "; approved"); err != nil {
		return "", err
	}
	if merge, err = pr.Merge("merge", p.Bob); err != nil {
		return "", err
	}
	return merge, p.tells(ctx, pr, "bob merges, and nothing applies before CI has passed", "waits for the checks")
}

// pressApprove submits a review without text, as the forge's button does.
func (p *play) pressApprove(ctx context.Context, pr *forgetest.Pull, status string) error {
	// A review in the instant after a note appears may not count. The plan's status is written after that instant.
	if err := p.awaitStage(ctx, pr, project.StagePlan, status); err != nil {
		return err
	}
	_, err := p.Forge.As(p.Alice).Review(pr, "APPROVE", "")
	return err
}

// checkOrder compares when Terraform last wrote each state.
func (p *play) checkOrder() error {
	first, devErr := os.Stat(p.StateFile(appIn(dev)))
	second, prodErr := os.Stat(p.StateFile(appIn(prod)))
	if err := errors.Join(devErr, prodErr); err != nil {
		return err
	}
	if second.ModTime().Before(first.ModTime()) {
		return errors.New("prod was applied before dev")
	}
	return nil
}
