//go:build e2e || soak

package mutants

// grouped lists the mutants for forming, applying and recovering a group.
var grouped = []mutant{
	{
		name: "group: it starts though one of it is held", function: "broken",
		old: "if mate.Status == Held || mate.Status == Blocked {", new: "if mate.Status == Blocked {", killers: "./engine/run",
	},
	{
		name: "group: it starts though one of it is held, as it is played", function: "broken",
		old: "if mate.Status == Held || mate.Status == Blocked {", new: "if false {", killers: "./app/internal/mergestatus/simulation", run: "TestRandomHistories",
	},
	{
		name: "group: it starts though one of it is blocked", function: "broken",
		old: "if mate.Status == Held || mate.Status == Blocked {", new: "if mate.Status == Held {", killers: "./engine/run",
	},
	{
		name: "group: only one of it starts", function: "Start",
		old: "for _, m := range s.group(s.Members[member]) {", new: "for _, m := range []*MemberState{s.Members[member]} {", killers: "./engine/run",
	},
	{
		name: "group: what it did not reach counts as applied", function: "Settle",
		old: "case o.NotReached:\n\t\tm.Status = Held", new: "case o.NotReached:\n\t\tm.Status = Applied", killers: "./engine/run",
	},
	{
		name: "group: taking back its start leaves the others running", function: "NotStarted",
		old: "for _, mate := range s.group(m) {\n\t\tif mate.Status == Running {", new: "for _, mate := range []*MemberState{m} {\n\t\tif mate.Status == Running {",
		killers: "./engine/run",
	},
	{
		name: "group: taking back its start takes back what ended", function: "NotStarted",
		old: "if mate.Status == Running {\n\t\t\tmate.Status, mate.Started = Pending, 0", new: "if true {\n\t\t\tmate.Status, mate.Started = Pending, 0", killers: "./engine/run",
	},
	{
		name: "group: any two components depend within a wave", function: "sameGroup",
		old: `return len(a) == 1 && len(b) == 1 && a[0].Group != "" && a[0].Group == b[0].Group`, new: "return len(a) > 0 && len(b) > 0", killers: "./engine/run",
	},
	{
		name: "round: a value that never was known has not moved", function: "MovedTo",
		old: `r.Hash == "" || r.Hash != now.Hash`, new: "r.Hash != now.Hash", killers: "./engine/run",
	},
	{
		name: "round: a value that is secret in the newer plan is shown", function: "MovedTo",
		old: `if r.Sensitive && now.Hash != "" {`, new: "if false {", killers: "./engine/run",
	},
	{
		name: "round: a value that was not secret before is shown as it was", function: "MovedTo",
		old: "r.Sensitive = r.Sensitive || now.Sensitive", new: "_ = now.Sensitive", killers: "./engine/run",
	},
	{
		name: "group: a wave gate leaves it whole", function: "checkOut",
		old: "WaveByWave: a.gated() || in.repair != nil,", new: "WaveByWave: false,", killers: "./app/internal/e2e/soundness", run: "TestUnderAWaveGateNoGroupIsApplied",
	},
	{
		name: "group: what an apply left that nobody saw end is not given back", function: "RecoverGroup",
		old:     "out, err := grp.settle(ctx, p, j, end)\n\treturn out, true, errors.Join(err, grp.release(ctx))",
		new:     "_, _ = j, end\n\tout, err := grp.savedOutcome(ctx, p)\n\treturn out, true, errors.Join(err, grp.release(ctx))",
		killers: "./engine/drivers/terraform", run: "TestAGroupsApplyThatIsKilledAtAnyStep",
	},
	{
		name: "group: nobody else is told of its apply", function: "begin",
		old: "if grp.t.Begun != nil {", new: "if false {", killers: "./engine/drivers/terraform", run: "TestAGroupThatNobodyIsToldOf",
	},
	{
		name: "group: its mark is not written", function: "Track",
		old: "return groups.Begin(record.OpenGroup{", new: "return groups.IsOpen(g.LockID()) && groups.Begin(record.OpenGroup{",
		killers: "./app/internal/e2e/soundness", run: "TestAGroupWhoseMachineIsGone",
	},
	{
		name: "group: its mark is not looked at", function: "recoverAll",
		old: `case here, run != "" && o.Run == run, e.ofOthers(o.Members):`, new: `case here, o.ID != "":`, killers: "./app/internal/e2e/soundness", run: "TestAGroupWhoseMachineIsGone",
	},
	{
		name: "kept state: its mark is not looked at", function: "storedHere",
		old: "return e.applier.Keeps(o.ID)", new: "return true, nil", killers: "./app/internal/stages/recovery", run: "TestUnpushedStateLocksEveryMachine",
	},
	{
		name: "kept state: nobody else is told", function: "SaveErrored",
		old: "if t.UnpushedStates == nil {\n\t\treturn", new: "if t.UnpushedStates == nil || t.UnpushedStates != nil {\n\t\treturn", killers: "./engine/drivers/terraform", run: "TestAStateThatItsBackendDoesNotTake",
	},
	{
		name: "kept state: its mark is gone though it is not stored", function: "checkSaved",
		old: "if !pushed || !belongs {", new: "if (!pushed || !belongs) && !known {", killers: "./engine/drivers/terraform", run: "TestAKeptStateIsDealtWith",
	},
	{
		name: "kept state: it is stored wherever the code looks", function: "checkSaved",
		old: "if !pushed || !belongs {", new: "if !pushed {", killers: "./engine/drivers/terraform", run: "TestAKeptStateIsOfOneRoot",
	},
	{
		name: "kept state: what a killed command left is not looked for", function: "Check",
		old: "if err := g.saveAbandoned(ctx); err != nil {", new: "if false {\n\t\tvar err error", killers: "./engine/drivers/terraform", run: "TestWhatAnApplyLeftThatNobody",
	},
	{
		name: "kept state: a void one is planned without", function: "Void",
		old: "return lockRecord.WasReleased(id), err", new: "return lockRecord.WasReleased(id) || id != \"\", err", killers: "./app/internal/stages/recovery", run: "TestUnpushedStateLocksEveryMachine",
	},
	{
		name: "fan-out: two roots of two waves keep one state", function: "waves",
		old: "r.plans.CheckStates(ctx, r.in.Run.Plan.Order())", new: "ctx.Err()", killers: "./cmd/chant", run: "TestScripts/fan_out$",
	},
	{
		name: "group: its mark is gone before the states are there", function: "finish",
		old: "if err == nil && !kept {", new: "if err == nil {", killers: "./engine/drivers/terraform", run: "TestAPartThatCantBePushed",
	},
	{
		name: "group: a void journal gives states", function: "journals",
		old: "case !e.wasUnlocked(u):", new: `case !e.wasUnlocked(u) || u.Journal != "":`, killers: "./app/internal/e2e/soundness", run: "TestAGroupWhoseMachineIsGone",
	},
	{
		name: "group: one that waits for its state is planned with others", function: "planGroup",
		old: "if p.in.Open.Of(m.name) != nil {", new: "if false {", killers: "./app/internal/stages/deploying", run: "TestLockedMemberIsNotPlanned",
	},
	{
		name: "group: its recovery is skipped", function: "recoverUnit",
		old: "(!missing || t.group() != nil)", new: "!missing && t.group() == nil",
		killers: "./app/internal/e2e/soundness", run: "TestAGroupWhoseServerIsKilledEndsOnce",
	},
}
