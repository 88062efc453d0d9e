//go:build e2e || soak

package mutants

// gates break how an approval is looked up.
var gates = []mutant{
	{
		name: "an approval of the same stamp as a revocation is taken for older", function: "stampedSince",
		old: "return ok && !t.Before(since)", new: "return ok && t.After(since)", killers: "./engine/gate",
	},
	{
		name: "the order in the file is dropped", function: "approvals",
		old: "i < standing ||", new: "i < standing && false ||", killers: "./engine/gate",
	},
	{
		name: "the stamps are dropped", function: "approvals",
		old: "|| !stampedSince(*r, since)", new: "|| false && since.IsZero()", killers: "./engine/gate",
	},
	{
		name: "the env of an approval is dropped", function: "concerns",
		old: `return r.Environment == "" && q.OnlyEnv`, new: "return true", killers: "./engine/gate",
	},
	{
		name: "an approval without an env counts in every env", function: "concerns",
		old: `r.Environment == "" && q.OnlyEnv`, new: `r.Environment == ""`, killers: "./engine/gate",
	},
	{
		name: "a revocation without an env voids nothing", function: "lastVoiding",
		old: "!r.voids(op, gate, env)", new: "!r.voids(op, gate, env) || r.Environment != env", killers: "./engine/gate",
	},
	{
		name: "an agent approves", function: "inadmissible",
		old: "case r.ByAgent():", new: "case r.ByAgent() && false:", killers: "./engine/gate",
	},
	{
		name: "a setting that is not enforced is passed over", function: "weigh",
		old: "case same && len(d.Unenforced) == 0 && d.Record == nil:", new: "case same && d.Record == nil:", killers: "./engine/gate",
	},
	{
		name: "one approval is a quorum", function: "lacksQuorum",
		old: `q.Rule.MinApprovals <= 1 &&`, new: `q.Rule.MinApprovals <= 99 &&`, killers: "./engine/gate",
	},
	{
		name: "one key makes a quorum", function: "supporters",
		old: " || b.signedByOneOf(keys)", new: "", killers: "./engine/gate",
	},
	{
		name: "approvals of different sources add up", function: "supporters",
		old: ` || !sameSubject(*b.Record, r)`, new: ``, killers: "./engine/gate",
	},
	{
		name: "an unlisted key passes", function: "CheckSigner",
		old: `case s.Key != key:`, new: `case false:`, killers: "./engine/gate",
	},
	{
		name: "the key of another signer passes", function: "CheckSigner",
		old: `case s.Principal != who:`, new: `case false:`, killers: "./engine/gate",
	},
	{
		name: "a signature does not cover the sources", function: "Payload",
		old: `{"sources", r.Sources}, `, new: ``, killers: "./engine/gate",
	},
	{
		name: "a digest left out opens the gate", function: "matches",
		old: "return q.AnyPlan", new: "return true", killers: "./engine/gate",
	},
	{
		name: "a rule for a gate leaves its rounds open", function: "gateSuffix",
		old: "(round|wave|drift)", new: "(wave|drift)", killers: "./app/internal/stages/applying ./app/internal/stages/approving", run: "TestIdentity",
	},
	{
		name: "a rule for a gate leaves its waves open", function: "gateSuffix",
		old: "(round|wave|drift)", new: "(round|drift)", killers: "./app/internal/stages/applying ./app/internal/stages/approving", run: "TestIdentity",
	},
	{
		name: "a rule for the gate of a component leaves its rounds open", function: "Question",
		old: "q.Rule = rule", new: "q.Rule, _ = project.ApprovalRule{}, rule", killers: "./app/internal/stages/applying ./app/internal/stages/approving", run: "TestIdentity",
	},
	{
		name: "a round or a wave is approved by hand under a rule that nobody checked", function: "checkApprover",
		old: "&& in.Sign == nil &&", new: "&& in.Sign == nil && e.Gate == a.Gate &&", killers: "./app/internal/stages/applying ./app/internal/stages/approving", run: "TestIdentity",
	},
}

// coverage breaks each clause of the coverage test.
var coverage = []mutant{
	{
		name: "clause 2: a member the approved plan does not have", function: "decideMember",
		old: "refuse(CodeNotApproved, \"no approved merge since the last apply planned it\")", new: "Verdict{Status: Covered}", killers: "./engine/cover",
	},
	{
		name: "clause 3: a plan that failed", function: "notComparable",
		old: "case now.Status != changeset.Planned:\n\t\treturn \"it failed to plan\"", new: "case false:\n\t\treturn \"\"", killers: "./engine/cover",
	},
	{
		name: "clause 3: a plan without a digest", function: "notComparable",
		old: "case now.PlanDigest == nil || now.PlanDigest.IsZero():", new: "case now.PlanDigest == nil:", killers: "./engine/cover",
	},
	{
		name: "clause 4: a plan on provisional values", function: "notComparable",
		old: "case now.Provisional:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 4: approved on provisional values", function: "notComparable",
		old: "case then.Provisional:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 4: approved while an input was not known", function: "notComparable",
		old: "for _, h := range then.Holes {\n\t\tif h.Type == changeset.InputHole {", new: "for _, h := range then.Holes {\n\t\tif false {", killers: "./engine/cover",
	},
	{
		name: "clause 4: an input is not known yet", function: "notComparable",
		old: "for _, h := range now.Holes {\n\t\tif h.Type == changeset.InputHole {", new: "for _, h := range now.Holes {\n\t\tif false {", killers: "./engine/cover",
	},
	{
		name: "the source is dropped", function: "approvesSource",
		old: "return sameSource(then, now) ||", new: "return true || sameSource(then, now) ||", killers: "./engine/cover",
	},
	{
		name: "an unknown source equals another", function: "sameSource",
		old: `if then.source == "" {`, new: "if false {", killers: "./engine/cover",
	},
	{
		name: "under another source a provisioner is passed over", function: "runsCode",
		old: "case len(code.Provisioners) > 0:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source a program is passed over", function: "runsCode",
		old: "case len(code.External) > 0:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source a late read is passed over", function: "runsCode",
		old: "case code.HasDeferredReads:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source another provider configuration is passed over", function: "runsCode",
		old: "case !digest.Same(then.ProviderConfig, now.ProviderConfig):", new: "case !digest.Same(then.ProviderConfig, now.ProviderConfig) && false:", killers: "./engine/cover",
	},
	{
		name: "under another source a value known after apply is passed over", function: "hidesSomething",
		old: "case a.Unknown:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source a sensitive value is passed over", function: "hidesSomething",
		old: "case a.Sensitive:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source an action is passed over", function: "hidesSomething",
		old: "if len(p.SideEffects) > 0 {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "numbers the digest rounds are dropped", function: "otherShownEffects",
		old: "exact || reason != \"\"", new: "exact", killers: "./engine/cover",
	},
	{
		name: "clause 5: approved though it failed to plan", function: "otherShownEffects",
		old: "if then.Member.Status != changeset.Planned {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "clause 6: a new hole", function: "newHole",
		old: "if !known[h.Address] {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "clause 7: another address", function: "notAmong",
		old: "return string(c.Action) + \" was not in the approved plan\"", new: "return \"\"", killers: "./engine/cover",
	},
	{
		name: "clause 7: another action", function: "uncoveredChange",
		old: "case then.Action != now.Action && !secondHalf:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: an import", function: "uncoveredChange",
		old: "case now.Importing && !then.Importing:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: a harsher disruption", function: "uncoveredChange",
		old: "case !secondHalf && disruptionRank(now.Disruption) > disruptionRank(then.Disruption):", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: another region", function: "uncoveredChange",
		old: `case now.Region != then.Region && now.Region != "" && then.Region != "":`, new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: an attribute the approved plan did not write", function: "uncoveredAttributes",
		old: "case !approved.written && !retainedByReplacement:", new: "case !approved.written:\ncontinue\ncase false && retainedByReplacement:", killers: "./engine/cover",
	},
	{
		name: "clause 7: a value that was not seen", function: "otherSensitivity",
		old: "case then.sensitive && !now.sensitive:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: a value that is sensitive now", function: "otherSensitivity",
		old: "case now.sensitive && !then.sensitive:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: known when approved, not known now", function: "covers",
		old: "return countUnknown(now.unknown) == 0 &&", new: "return countUnknown(now.unknown) > 0 ||", killers: "./engine/cover",
	},
	{
		name: "clause 7: another value", function: "uncoveredAfter",
		old: "case coversAfter(then, now):", new: "case true:", killers: "./engine/cover",
	},
	{
		name: "the value before the change is dropped", function: "uncoveredAttribute",
		old: "case compareBefore && !sameBefore(then, now):", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "the id of what is changed is dropped", function: "otherObject",
		old: "&& approved != now.object {", new: "&& false {", killers: "./engine/cover",
	},
	{
		name: "clause 3: another planner, or into another scope", function: "notComparable",
		old: "case then.Planner != now.Planner || then.Lexicon != now.Lexicon || then.Scope != now.Scope:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 4: an equal digest under another source tells all", function: "unseenCode",
		old: "case !exact || !sameDigest(then, now):", new: "case !exact:", killers: "./engine/cover",
	},
	{
		name: "under another source what nobody looked at runs nothing", function: "unseenCode",
		old: "return \"what the plan runs is not known\"", new: "return \"\"", killers: "./engine/cover",
	},
	{
		name: "under another source a provider that is configured alike points to the same", function: "runsCode",
		old: "case !now.ProviderConfig.IsZero():", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source a hole is passed over", function: "hidesSomething",
		old: "case len(p.Member.Holes) > 0:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "under another source a read left to the apply is passed over", function: "hidesSomething",
		old: "if e.Action == changeset.Read {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "a hidden number among others is taken for equal", function: "exactlyEqual",
		old: "exact = exact && !x.Sensitive", new: "exact = !x.Sensitive", killers: "./engine/cover",
	},
	{
		name: "clause 7: another type or planner", function: "uncoveredChange",
		old: "case then.Type != now.Type || then.Lexicon != now.Lexicon || then.Planner != now.Planner:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "clause 7: another scope", function: "uncoveredChange",
		old: "case now.Scope != then.Scope:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "a replacement writes what the approved one retained", function: "uncoveredAttributes",
		old: `secondHalf && approved.path != ""`, new: `approved.path != ""`, killers: "./engine/cover",
	},
	{
		name: "clause 8: a new action", function: "otherAction",
		old: "return sameAction &&", new: "return true || sameAction &&", killers: "./engine/cover",
	},
	{
		name: "a merge that was revoked hides nothing", function: "objection",
		old: "case m.Revoked:", new: "case false:", killers: "./engine/cover",
	},
	{
		name: "the first merge that planned a member covers it", function: "decideMember",
		old: "if !m.AtGate && !then.idle() {", new: "if false {", killers: "./engine/cover",
	},
	{
		name: "a merge that cannot be read is passed over", function: "byMember",
		old: "if m.Doc == nil && !m.AtGate {", new: "if false {", killers: "./engine/cover",
	},
}

// fences break what keeps an older commit, or another run, from applying.
var fences = []mutant{
	{
		name: "a newer commit that was applied is dropped", function: "notNewer",
		old: "case there < here:", new: "case false:", killers: "./engine/record",
	},
	{
		name: "a commit that is not on the branch is dropped", function: "notNewer",
		old: "case there < 0:", new: "case false:", killers: "./engine/record",
	},
	{
		name: "another run's attempt is dropped", function: "Fence",
		old: "case attempt.Token != token || attempt.Commit != commit:", new: "case false:", killers: "./engine/record",
	},
	{
		name: "a tag that peels to another commit counts", function: "Count",
		old: "case t.Commit == named && onLine[named]:", new: "case onLine[named]:", killers: "./engine/green",
	},
	{
		name: "a tag of a commit that is not on the branch counts", function: "Count",
		old: "case t.Commit == named && onLine[named]:", new: "case t.Commit == named:", killers: "./engine/green",
	},
	{
		name: "the policy is read at the tip only", function: "hold",
		old: "guards.Beside(t.Policy, held...)", new: "guards.Beside(t.Policy)", killers: "./app/internal/stages/applying", run: "TestAHeldRuleBindsAnApply",
	},
	{
		name: "the stricter of two policies does not ask for more approvals", function: "StricterEnv",
		old: "e.MinApprovals = max(other.MinApprovals, e.MinApprovals)", new: "_ = other", killers: "./engine/project",
	},
	{
		name: "the policy is read at the base only", function: "Beside",
		old: "StricterEnv(old.Env, e)", new: "old.Env", killers: "./app/internal/stages/applying", run: "TestAHeldRuleBindsAnApply",
	},
	{
		name: "a step whose end nobody saw starts again", function: "Recover",
		old: "m.Status, m.Ended = Unknown, s.tick()", new: "m.Status, m.Ended = Pending, s.tick()", killers: "./engine/run",
	},
}

// played are noticed by whoever plays the whole of it, whatever their own tests say.
var played = []mutant{
	{
		name: "played: the env of an approval is dropped", function: "concerns",
		old: `return r.Environment == "" && q.OnlyEnv`, new: "return true", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: the source is dropped", function: "approvesSource",
		old: "return sameSource(then, now) ||", new: "return true || sameSource(then, now) ||", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: the value before the change is dropped", function: "uncoveredAttribute",
		old: "case compareBefore && !sameBefore(then, now):", new: "case false:", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: a newer commit that was applied is dropped", function: "notNewer",
		old: "case there < here:", new: "case false:", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: another run's attempt is dropped", function: "Fence",
		old: "case attempt.Token != token || attempt.Commit != commit:", new: "case false:", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: the order in the file is dropped", function: "approvals",
		old: "i < standing ||", new: "i < standing && false ||", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: another value", function: "uncoveredAfter",
		old: "case coversAfter(then, now):", new: "case true:", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: a step whose end nobody saw starts again", function: "Recover",
		old: "m.Status, m.Ended = Unknown, s.tick()", new: "m.Status, m.Ended = Pending, s.tick()", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "played: a merge that was revoked hides nothing", function: "objection",
		old: "case m.Revoked:", new: "case false:", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
}

// drivers break what talks to git and to the planner.
var drivers = []mutant{
	{
		name: "the local lease is preferred", function: "fetched",
		old: "counts = sideOf(key)\n", new: "counts = refOf(key)\n", killers: "./engine/drivers/lease",
	},
}
