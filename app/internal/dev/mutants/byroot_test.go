//go:build e2e || soak

package mutants

const separately = "TestRootsAdvanceSeparately|TestTheReviewRuleByRoot"

// byRoot break the rules of roots that advance separately, of freezes, and of environments in order.
var byRoot = []mutant{
	{name: "a root that is ahead is compared with the base", function: "due", old: "since.Base = base", new: "_ = base", killers: "./app/internal/e2e/stages", run: separately},
	{name: "every run retries a failed root", function: "isRetry", old: "news.Repeats() &&", new: "", killers: "./app/internal/e2e/stages", run: separately},
	{name: "an author's approval is enough for their own merge", function: "lacksQuorum", old: "return !q.byMember && len(q.unreviewed(all, ballots)) > 0", new: "return false", killers: "./app/internal/e2e/stages", run: separately},
	{name: "a freeze does not stop a running apply", function: "checkFreezes", old: "i < 0", new: "i < len(s.Roots)", killers: "./app/internal/e2e/stages", run: "TestAFreezeStops"},
	{name: "a killed replacement runs again", function: "advance", old: "r.Status == record.RepairRunning", new: "false", killers: "./app/internal/e2e/stages", run: "TestReplacements"},
	{name: "the requester approves a replacement", function: "WholeRule", old: "[]string{s.Repair.By}", new: "nil", killers: "./app/internal/e2e/stages", run: "TestReplacements"},
	{name: "an environment does not wait", function: "stop", old: "e.Wait > 0 &&", new: "false &&", killers: "./app/internal/e2e/stages", run: "TestAnEnvironmentWaits"},
	{name: "a stopped root moves ahead", function: "After", old: `own(root) && left[root].Cause == ""`, new: "own(root)", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories"},
	{name: "a newer apply writes the records of a busy root", function: "Own", old: "!a.Busy[root].Busy()", new: `root != ""`, killers: "./engine/rootstate", run: "TestANewerApplyLeavesTheRecords"},
	{name: "an older apply writes the records of a root that it has handed over", function: "Own", old: "slices.Contains(reserved, root)", new: `root != "" || reserved == nil`, killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories"},
	{name: "a root starts while one that reads it is applying", function: "Busy", old: "moved || sameState || isRead", new: "moved || sameState || isRead && false", killers: "./engine/rootstate", run: "TestANewerApplyLeaves"},
	{name: "a renamed root applies beside itself", function: "Busy", old: "moved || sameState || isRead", new: "moved && sameState && false || isRead", killers: "./engine/rootstate", run: "TestANewerApplyLeaves"},
	{name: "a root starts while one that it reads is applying", function: "queueDependents", old: "slices.Contains(at.Upstream[other], root)", new: "false", killers: "./engine/rootstate", run: "TestANewerApplyLeaves"},
	{name: "an apply starts a root that it has handed over", function: "checkReserved", old: "len(lost) > 0", new: "len(lost) < 0", killers: "./engine/rootstate", run: "TestAnApplyThatHasHandedOver"},
	{name: "one stop does not stop a whole", function: "stopAll", old: "a.Approved && len(stops) == 0", new: "true", killers: "./engine/rootstate", run: "TestWhichRootsStop"},
	{name: "a fan-out's gate is checked once for a wave", function: "start", old: "passed: r.passed,", new: "", killers: "./app/internal/e2e/stages", run: "TestARunResumes"},
	{name: "a component's gate is not checked after the wait for a worker", function: "CheckGates", old: "err != nil || !open", new: "err != nil || !open && false", killers: "./app/internal/e2e/stages", run: "TestARunResumes"},
	{name: "a freeze does not follow the state", function: "followFreeze", old: "slices.Contains(frozen, root.State)", new: "len(frozen) < 0", killers: "./engine/rootstate", run: "TestRecordsFollow"},
	{name: "code that passed with an empty plan counts as tried", function: "untried", old: "indexOfIdle(past.Idle[root].Merges, m.Commit) >= 0", new: "false", killers: "./engine/rootstate", run: "TestWhatARootAwaits"},
	{name: "an approval from before a revocation counts", function: "voided", old: "p.Timestamp <= v.Timestamp", new: "false", killers: "./engine/rootstate", run: "TestVoidedApprovals"},
	{name: "an empty plan reviews its code", function: "asIdle", old: "!a.isReviewed(past, m, root)", new: "false", killers: "./engine/rootstate", run: "TestIdleMerges"},
	{name: "a follow-up may change another object", function: "followsUp", old: " && first.made(now)", new: "", killers: "./engine/cover", run: "TestAPlanOnTopOfAMerge"},
}
