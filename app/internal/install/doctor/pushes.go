package doctor

import (
	"context"
	"crypto/rand"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/forges"
)

// pushTime bounds a push or its removal. Neither is interrupted, so that nothing lands after the cleanup.
const pushTime = time.Minute

// rules is the protection of a ref, or why it could not be read.
type rules struct {
	forges.Protection

	err error
	// unavailable reports that the repository's pricing plan does not include protection rules.
	unavailable bool
}

func (r *repository) rules(ctx context.Context, ref string) rules {
	p, err := r.forge.Protection(ctx, r.repo, ref)
	if errors.Is(err, forges.ErrNeedsPaidPlan) {
		return rules{unavailable: true}
	}
	return rules{Protection: p, err: err}
}

// probe is a set of test refs. Their commit has no parent and no CI files, so that it starts
// no workflow, and their names are none that the server reads.
type probe struct {
	*repository

	id, commit string
	tried      []string // refs that may exist now
	announced  bool     // a branch or tag was pushed, so the forge sends a webhook
}

func (r *repository) pushChecks(ctx context.Context) {
	p := &probe{repository: r, id: strings.ToLower(rand.Text()[:12])}
	ledgerRules := r.rules(ctx, "refs/heads/"+ledger.Branch)
	sha := strings.Repeat("0", 40)
	tagRules, revokedRules := r.rules(ctx, "refs/tags/"+green.GreenPrefix+sha), r.rules(ctx, "refs/tags/"+green.RevokedPrefix+sha)
	if revokedRules.err != nil || revokedRules.Open != "" || revokedRules.Blocked != "" {
		tagRules = revokedRules
	}
	after, markErr := r.newestDelivery(ctx)
	func() {
		defer func() { r.add("cleanup", p.remove(ctx)...) }()
		// A test commit on the ledger could not be undone, so push another ref and read the ledger's protection rules.
		r.add("push-ledger", p.push(ctx, ledger.Branch, "refs/heads/chant/doctor-"+p.id, ledgerRules))
		r.add("push-tag", p.push(ctx, "ci/ tags", "refs/tags/ci/doctor/"+p.id, tagRules))
		r.add("push-lease", p.push(ctx, "leases", "refs/chant/lease/doctor-"+p.id, rules{}))
		// The test refs stay until this check ends, because a forge may drop the webhook for a ref that is gone.
		p.webhookChecks(ctx, after, markErr)
	}()
	kind := r.repo.Instance.Kind
	r.add("ledger-protection", protection(ledger.Branch, "stop applies or forge an approval for a CI job", ledgerRules, protectLedger[kind]))
	r.add("tag-protection", protection("ci/ tags", "mark a commit green", tagRules, protectTags[kind]))
}

// push pushes a test ref, to find out whether chant could push the real refs that target describes.
func (p *probe) push(ctx context.Context, target, ref string, targetRules rules) finding {
	fix := "allow chant's account to push " + target + "; see \"Rejected pushes\" in docs/guides/troubleshooting.md"
	if targetRules.err == nil && targetRules.Blocked != "" {
		return failed("chant cannot push %s: %s", target, targetRules.Blocked).fixBy("%s", fix)
	}
	isLease := strings.HasPrefix(ref, "refs/chant/")
	if !isLease {
		// Git stores refs like files, so a ref cannot also be a directory.
		parent := path.Join(strings.Split(ref, "/")[:3]...)
		if taken, err := p.clone.RemoteRefs(ctx, parent); err == nil && len(taken) > 0 {
			return failed("chant cannot push %s while %s exists", target, parent).fixBy("rename or delete %s", parent)
		}
		if own := p.rules(ctx, ref); own.Permanent {
			return unchecked("chant might be unable to delete the test ref %s, so it was not pushed", ref)
		} else if own.err == nil && own.Blocked != "" {
			return unchecked("the test ref %s has other rules than %s: %s", ref, target, own.Blocked)
		}
	}
	if ctx.Err() != nil {
		return unchecked("interrupted")
	}
	err := p.send(ctx, ref)
	if _, rejected := errors.AsType[*git.Rejected](err); rejected {
		return failed("%v", err).fixBy("%s; a rule on names must also allow the test ref %s", fix, strings.TrimSuffix(ref, p.id)+"*")
	}
	if err != nil {
		return failed("%v", err).fixBy("let this machine push to %s", p.info.CloneURL)
	}
	p.announced = p.announced || !isLease
	switch {
	case targetRules.err != nil:
		return unchecked("the test ref was accepted, but the rules for %s could not be read: %v", target, targetRules.err)
	case targetRules.Unsure != "" && !strings.HasPrefix(ref, "refs/tags/"):
		return unchecked("the test ref was accepted, but %s", targetRules.Unsure)
	case strings.HasPrefix(ref, "refs/heads/"):
		return passed("pushed a test branch, and no rule keeps chant from %s", target)
	}
	return passed("pushed %s", ref)
}

func (p *probe) send(ctx context.Context, ref string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pushTime)
	defer cancel()
	const message = "Test chant's access [skip ci]\n"
	if p.commit == "" {
		who, err := p.clone.Identity(ctx)
		if err != nil {
			return err
		}
		tree, err := p.clone.WriteTree(ctx, "", map[string][]byte{"README": []byte("Pushed by chant doctor. Safe to delete.\n")})
		if err != nil {
			return err
		}
		by := git.Signature{Person: who, At: time.Now()}
		p.commit, err = p.clone.WriteCommit(git.CommitSpec{Tree: tree, Author: by, Committer: by, Message: message})
		if err != nil {
			return err
		}
	}
	p.tried = append(p.tried, ref)
	if tag, ok := strings.CutPrefix(ref, "refs/tags/"); ok {
		return p.clone.PushTag(ctx, tag, p.commit, message, time.Now(), map[engine.ForgeKind]string{engine.GitLab: "ci.skip"}[p.repo.Instance.Kind])
	}
	return p.clone.PushRef(ctx, p.commit, ref, "")
}

// remove deletes the test refs, also after an interrupt, and reports those that remain.
func (p *probe) remove(ctx context.Context) (out []finding) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pushTime)
	defer cancel()
	left, err := p.clone.RemoteRefs(ctx, p.tried...)
	if err != nil {
		return []finding{failed("%v", err).fixBy("delete these refs if they exist: %s", strings.Join(p.tried, " "))}
	}
	for _, ref := range p.tried {
		if left[ref] == "" {
			continue
		}
		err := p.clone.PushRef(ctx, "", ref, left[ref])
		if remover, ok := p.forge.(forges.TagRemover); ok && err != nil && strings.HasPrefix(ref, "refs/tags/") {
			err = remover.RemoveTag(ctx, p.repo, strings.TrimPrefix(ref, "refs/tags/"))
		}
		if err != nil {
			out = append(out, failed("%s could not be deleted: %v", ref, err).fixBy("delete it on the forge, or run: git push origin :%s", ref))
		}
	}
	return out
}

var protectLedger = map[engine.ForgeKind]string{
	engine.GitHub:  "under Settings, Rules, Rulesets, restrict creations, updates and deletions of the branch chant/lifecycle, with only chant in the bypass list",
	engine.GitLab:  "under Settings, Repository, protect the branch chant/lifecycle: only chant (or Maintainers) may push, and no one may merge",
	engine.Forgejo: "under Settings, Branches, add a rule for chant/lifecycle with only chant's account in its push and merge allowlists",
}

var protectTags = map[engine.ForgeKind]string{
	engine.GitHub:  "under Settings, Rules, Rulesets, restrict creations, updates and deletions of the tags ci/**/*, with only chant in the bypass list",
	engine.GitLab:  "under Settings, Repository, protect the tags ci/*: only chant (or Maintainers) may create them",
	engine.Forgejo: "under Settings, Tags, protect ci/** for only chant's account",
}

const upgradePlan = "move the repository to a paid plan and add rulesets; until then, give write access only to people who may deploy without an approval"

func protection(target, harm string, r rules, fix string) finding {
	switch {
	case r.unavailable:
		return warning("anyone with write access can %s through %s: %v", harm, target, forges.ErrNeedsPaidPlan).fixBy(upgradePlan)
	case r.err != nil:
		return unchecked("the rules for %s could not be read: %v", target, r.err).fixBy("check by hand: %s", fix)
	case r.Open != "":
		return failed("anyone with write access can %s through %s: %s", harm, target, r.Open).fixBy("%s", fix)
	case len(r.Others) > 0:
		slices.Sort(r.Others)
		return warning("besides chant, these can %s: %s", harm, strings.Join(slices.Compact(r.Others), ", ")).fixBy("%s", fix)
	case r.OthersHidden:
		return unchecked("a ruleset restricts %s, but GitHub does not show chant who may bypass it", target).fixBy("check by hand that only chant is in its bypass list")
	}
	return passed("only chant may change %s", target)
}
