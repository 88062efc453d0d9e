package mutants

// reviewed are the mutants of approveOnReview.
var reviewed = []mutant{
	{
		name: "review: it may be of another commit", file: "app/settle/history.go",
		old: "review.Commit != \"\" && review.Commit != v.plan.Head", new: "false", killers: "./app/settle", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: it may come before the plan", file: "app/settle/history.go",
		old: "case slices.Contains(h.Early, review.ID):", new: "case false:", killers: "./app/settle", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: a second plan replaces the first", file: "app/settle/history.go",
		old: "h.Digests[v.plan.Head] = severalDigests", new: "h.Digests[v.plan.Head] = now", killers: "./app/settle", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: it covers a later source", file: "app/settle/history.go",
		old: ", fmt.Sprint(v.plan.Shown.Sources))", new: ")", killers: "./app/settle", run: "TestReviewApprovesOnlyThePlanShownBeforeIt",
	},
	{
		name: "review: a lost history counts as empty", file: "app/settle/history.go",
		old: "if !noNote {", new: "if !noNote && !first {", killers: "./app/conformance", run: "TestConformance/gitlab/cases/the_approve_button_is_refused",
	},
	{
		name: "review: it outlives a revocation", file: "app/settle/reviews.go",
		old: "CreatedAt: review.At}", new: "CreatedAt: review.At.AddDate(1, 0, 0)}", killers: "./app/conformance", run: "TestConformance/gitlab/cases/the_approve_button_is_refused",
	},
	{
		name: "review: a bot approves", file: "app/settle/reviews.go",
		old: "r.Author.Bot || ", new: "", killers: "./app/settle", run: "TestOnlyPlainValidReviewsByPeopleAreTaken",
	},
	{
		name: "review: it outlives a request for changes", file: "forges/approving.go",
		old: "earlier.Author.ID == r.Author.ID", new: "false", killers: "./app/settle", run: "TestOnlyPlainValidReviewsByPeopleAreTaken",
	},
	{
		name: "review: it counts once withdrawn", file: "app/usecase/byreview.go",
		old: "return a.withdrawn(ctx, r)", new: "return \"\"", killers: "./app/conformance", run: "TestConformance/gitlab/cases/the_approve_button_counts_neither",
	},
}
