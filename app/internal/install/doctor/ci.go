package doctor

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/snippet"
)

// workflows reads the CI files of the checkout.
func (r *repository) workflows() ([]cifiles.Workflow, error) {
	root, err := os.OpenRoot(r.checkout)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return cifiles.Read(root.FS(), string(r.repo.Instance.Kind), r.info.DefaultBranch), nil
}

func (r *repository) ciOnTags(context.Context) (out []finding) {
	gitlab := r.repo.Instance.Kind == engine.GitLab
	if bot := r.workspace.Declaration.Bot; gitlab && (bot == nil || bot.Tick) && !r.workspace.Declaration.TagPipelines(true) {
		return []finding{passed("chant pushes its tags with ci.skip")}
	}
	workflows, err := r.workflows()
	if err != nil {
		return []finding{unchecked("%v", err)}
	}
	fix := "add a filter under on.push, such as branches: [" + r.info.DefaultBranch + "]"
	if gitlab {
		fix = "add the rule {if: $CI_COMMIT_TAG =~ /^ci\\//, when: never} to its workflow rules, or " +
			snippet.In(r.workspace.Declaration.File, snippet.Set("x-bot.gitlabTagPipelines", snippet.Bool(false))).Add()
	}
	for _, w := range workflows {
		switch {
		case w.Err != nil:
			out = append(out, unchecked("%s could not be read: %v", w.File, w.Err))
		case w.OnTags:
			out = append(out, failed("%s runs again for each of chant's tags", w.File).fixBy("%s", fix))
		case len(w.Unread) > 0:
			out = append(out, unchecked("%s includes files from elsewhere: %s", w.File, strings.Join(w.Unread, ", ")))
		}
	}
	if len(out) == 0 {
		return []finding{passed("no CI file in the repository runs on chant's tags")}
	}
	return out
}

// recentCommits is how far back a required check is looked for. The tip's CI may not have started.
const recentCommits = 10

func (r *repository) checkNames(ctx context.Context) []finding {
	g := r.workspace.Declaration.Green
	if g == nil || g.OnMerge {
		return []finding{passed("the declaration requires no checks")}
	}
	tip, err := r.clone.Ref(ctx, "refs/remotes/origin/"+g.Branch)
	if err == nil && tip == "" {
		return []finding{failed("the branch %s does not exist", g.Branch).fixBy("correct ci.green.branch")}
	}
	var commits []git.Commit
	if err == nil {
		commits, err = r.clone.FirstParents(ctx, tip, git.Walk{Max: recentCommits})
	}
	if err != nil {
		return []finding{unchecked("%v", err)}
	}
	var runs []green.CheckRun
	var waits green.Waits
	for _, c := range commits {
		more, err := r.forge.CheckRuns(ctx, r.repo, c.SHA)
		if err != nil {
			return []finding{unchecked("%v", err)}
		}
		runs = append(runs, more...)
		if waits = green.WaitsFor(*g, runs); len(waits.Missing) == 0 {
			return []finding{passed("every required name matches a recent check on %s", g.Branch)}
		}
	}
	fix := "run CI on pushes to " + g.Branch + ", or remove ci.green.phases and ci.green.require, and " +
		snippet.In(r.workspace.Declaration.File, snippet.On("x-bot.greenOnMerge")).Add()
	if slices.Sort(waits.Others); len(waits.Others) > 0 {
		fix = "correct ci.green.phases; the other reported checks are: " + strings.Join(slices.Compact(waits.Others), ", ")
	}
	return []finding{failed("no commit can become green: no check on the last %d commits of %s matches %s",
		len(commits), g.Branch, strings.Join(waits.Missing, ", ")).fixBy("%s", fix)}
}
