package exercise

const (
	fixPush   = `allow chant's account to push; see "Rejected pushes" in docs/guides/troubleshooting.md`
	fixOpen   = "allow chant's account to push the branches " + branchPrefix + "* and to open pull requests"
	fixPerson = "run the exercise again; --timeout gives you more time"
	fixMerge  = fixPerson + ". If the forge requires a check that never runs here, exempt this repository from that rule"
	fixEvent  = " events, which `chant doctor` checks; otherwise read the server's log"
)

// firstSteps returns the checks that need no person, so that problems show before anyone is asked to approve.
func (r *run) firstSteps() []step {
	return []step{
		{name: "repository", do: r.open, fix: "correct the name, and give chant's account access to the repository or install the app on it"},
		{name: "scratch", do: r.checkScratch, fix: "create a repository with only a README and no credentials, and exercise that one"},
		{name: "push-branch", do: r.pushBranch, fix: fixPush},
		{
			name: "webhook-delivery", waitsFor: "the webhook of the test push", do: r.delivered, limit: r.Wait,
			fix: "start the server, and let the forge reach " + r.Config.ExternalURL + "; `chant doctor " + r.name + "` checks the webhook",
		},
		{name: "stale-lease", do: r.pushStaleLease, fix: fixPush},
		{name: "atomic-push", do: r.pushAtomically, fix: fixPush},
	}
}

// setupSteps merge the declaration first, because a pull request gets its rules from its base branch.
func (r *run) setupSteps() []step {
	return []step{
		{name: "setup", do: r.proposeDeclaration, fix: fixOpen},
		{name: "setup-merge", waitsFor: "you to merge the declaration", do: r.onPull(r.merged), fix: fixMerge},
	}
}

func (r *run) changeSteps() []step {
	return []step{
		{name: "pull-request", do: r.proposeRoot, fix: fixOpen},
		{name: "plan", waitsFor: "the plan's note and status", do: r.onPull(r.planned), fix: "the workers may be busy, or the webhook may lack pull request" + fixEvent},
		{name: "comment", waitsFor: "you to comment `chant explain`", do: r.onPull(r.asked), fix: fixPerson},
		{name: "reply", waitsFor: "chant's reply", do: r.onPull(r.answered), fix: "the webhook may lack comment" + fixEvent},
		{name: "review", waitsFor: "you to approve the pull request", do: r.onPull(r.reviewed), fix: fixPerson},
		{
			name: "approval", waitsFor: "chant to count the approval", do: r.onPull(r.approved),
			fix: "approve after the plan is shown, from an account with write access. If you did, the webhook may lack review" + fixEvent,
		},
		{name: "merge", waitsFor: "you to merge the pull request as your team usually does", do: r.onPull(r.merged), fix: fixMerge},
		{name: "merge-record", waitsFor: "the merge record", do: r.recorded, fix: "the forge may reject pushes to chant/lifecycle, or the webhook may lack push" + fixEvent},
		{name: "green-tag", waitsFor: "the green tag", do: r.tagged, fix: "the forge may reject the tags ci/; " + fixPush},
		{name: "apply", waitsFor: "the apply", do: r.applied, fix: "the pull request's note has the reason; see docs/guides/troubleshooting.md"},
		{name: "lease", waitsFor: "the release of the lease", do: r.released, fix: "allow chant's account to delete refs under " + leasePrefix},
		{name: "audit", do: r.audit, fix: "run `chant audit` in a clone of the repository"},
		{name: "ledger-protection", do: ledgerPush},
	}
}
