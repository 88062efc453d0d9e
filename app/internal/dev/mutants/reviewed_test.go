//go:build e2e || soak

package mutants

// reviewed are the mutants of approveOnReview.
var reviewed = []mutant{
	{
		name: "review: it may be of another commit", function: "Refuses",
		old: "review.Commit != \"\" && review.Commit != v.Plan.Head", new: "false", killers: "./app/internal/loop/publish", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: it may come before the plan", function: "Refuses",
		old: "slices.Contains(h.Early, review.ID)", new: "false", killers: "./app/internal/loop/publish", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: a second plan replaces the first", function: "add",
		old: "h.Digests[head] = severalDigests", new: "h.Digests[head] = now", killers: "./app/internal/loop/publish", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: it covers a later source", function: "ReviewKey",
		old: ", v.Plan.Shown.Hash())", new: ")", killers: "./app/internal/loop/publish", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: a lost history counts as empty", function: "beforeNote",
		old: "if !noNote {", new: "if !noNote && !first {", killers: "./app/internal/e2e/conformance", run: "TestConformance/gitlab/cases/the_approve_button_is_refused",
	},
	{
		name: "review: it outlives a revocation", function: "reviewAt",
		old: "CreatedAt: review.At}", new: "CreatedAt: review.At.AddDate(1, 0, 0)}", killers: "./app/internal/e2e/conformance", run: "TestConformance/gitlab/cases/the_approve_button_is_refused",
	},
	{
		name: "review: a bot approves", function: "plainReviews",
		old: "r.Author.Bot || ", new: "", killers: "./app/internal/loop/commands", run: "TestOnlyPlainValidReviewsByPeopleAreTaken",
	},
	{
		name: "review: it outlives a request for changes", function: "StillApproving",
		old: "earlier.Author.ID == r.Author.ID", new: "false", killers: "./app/internal/loop/commands", run: "TestOnlyPlainValidReviewsByPeopleAreTaken",
	},
	{
		name: "review: it counts once withdrawn", function: "Approvers",
		old: "CheckReviews: true", new: "CheckReviews: false", killers: "./app/internal/e2e/conformance", run: "TestConformance/gitlab/cases/the_approve_button_counts_neither",
	},
}
