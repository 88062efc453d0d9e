//go:build e2e || soak

package mutants

// resumed break what a resume record is held to, and the seal on its file.
var resumed = []mutant{
	{name: "resume: of another env", function: "Of", old: "case a.Env != p.Env:", new: "case false:", killers: "./engine/resume"},
	{name: "resume: of another commit", function: "Of", old: "case a.Head != p.Head:", new: "case false:", killers: "./engine/resume"},
	{name: "resume: from another base", function: "Of", old: "case a.Base != p.Base:", new: "case false:", killers: "./engine/resume"},
	{name: "resume: of another op", function: "Of", old: "case a.Op != p.Op:", new: "case false:", killers: "./engine/resume"},
	{name: "resume: of another gate", function: "Of", old: "case a.Gate != p.Gate:", new: "case false:", killers: "./engine/resume"},
	{name: "resume: of another selection", function: "Of", old: "case !digest.Same(r.Digest, p.FanOut):", new: "case false:", killers: "./engine/resume"},
	{name: "resume: under an approval that is no longer valid", function: "stands", old: "case !ledger.Stands:", new: "case false:", killers: "./engine/resume"},
	{
		name: "resume: under another document", function: "stands",
		old: "!digest.Same(ledger.Document.Doc.Digest, a.Digest) ||", new: "", killers: "./engine/resume",
	},
	{
		name: "resume: under a document that does not verify", function: "stands",
		old: "|| !ledger.Document.Doc.Verify()", new: "", killers: "./engine/resume",
	},
	{name: "resume: under a merge that was revoked", function: "stands", old: "&& !now.Revoked", new: "", killers: "./engine/resume"},
	{
		name: "resume: under a merge of another document", function: "stands",
		old: "&& digest.Same(now.Digest, m.Digest) &&", new: "&&", killers: "./engine/resume",
	},
	{
		name: "resume: under a document that another merge was approved with", function: "stands",
		old: "now.PR == m.PR && now.Op == m.Op && now.Gate == m.Gate && ", new: "", killers: "./engine/resume",
	},
	{name: "resume: a promote under a gate whose approval is no longer valid", function: "stands", old: "if _, stands := ledger.Gates[g.Op]; !stands &&", new: "if _, stands := ledger.Gates[g.Op]; !stands && false &&", killers: "./engine/resume"},
	{name: "resume: of promote by pr-apply", function: "Of", old: "case p.Promote != (r.Promote != nil):", new: "case false:", killers: "./engine/resume"},
	{
		name: "resume: what applied is not planned any more", function: "CompletedIsDone",
		old: "if !found {", new: "if false && !found {", killers: "./engine/resume",
	},
	{
		name: "resume: other outputs are read", function: "readsAreThose",
		old: "if len(now) != len(then) {", new: "if false {", killers: "./engine/resume",
	},
	{
		name: "resume: what applied is there, unseen", function: "CompletedIsDone",
		old: "if !cover.Nothing(p.Doc, m.Member, true) {", new: "if false {", killers: "./engine/resume",
	},
	{
		name: "resume: outputs taken from the record", function: "readsAreThose",
		old: "!slices.Contains(then, read) && !slices.Contains(then, within)", new: "within == read", killers: "./engine/resume",
	},
	{
		name: "resume: what failed carries over", function: "completed",
		old: "return slices.Contains(r.Completed, p.Component[member])",
		new: "return slices.Contains(append(r.Completed, r.Failed...), p.Component[member])", killers: "./engine/resume",
	},
	{
		name: "resume: what is left need not be covered", function: "Accept",
		old: "range covered.Uncovered() {", new: "range covered.Uncovered()[:0] {", killers: "./engine/resume",
	},
	{name: "resume: a field of another version", function: "Parse", old: "in.DisallowUnknownFields()", new: "", killers: "./engine/resume"},
	{
		name: "resume: a record forgets what moved", function: "followRecord",
		old: "holdMoved(a, name, movedSince(m, plannedWith(then)))", new: "_ = then", killers: "./app/internal/stages/applying", run: "TestChangedInputNeedsARoundUntilApplied",
	},
	{
		name: "resume: a record knows what moved as it is now", function: "readsToRecord",
		old: "out[name][i].Hash = was.Hash", new: "_ = i", killers: "./app/internal/stages/applying", run: "TestChangedInputNeedsARoundUntilApplied",
	},
	{
		name: "resume: what moved and failed is forgotten", function: "followEarlier",
		old: "len(moved[m.Member]) > 0 ||", new: "", killers: "./app/internal/stages/applying", run: "TestChangedInputNeedsARoundUntilApplied",
	},
	{
		name: "resume: a value that is back spares its round", function: "needsRound",
		old: "v.Status == cover.Covered && len(moved[v.Member]) > 0", new: "v.Status == cover.Covered && false && moved != nil", killers: "./app/internal/stages/applying", run: "TestRecordCannotSkipARound",
	},
	{name: "seal: for another purpose", function: "open", old: "case h.purpose != purpose:", new: "case false:", killers: "./engine/drivers/sealed"},
	{
		name: "seal: over the content alone", function: "seal",
		old: "return aead.Seal(bytes.Clone(head), nil, content, head), nil", new: "return aead.Seal(bytes.Clone(head), nil, content, nil), nil",
		killers: "./engine/drivers/sealed",
	},
}
