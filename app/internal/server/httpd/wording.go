package httpd

import (
	"regexp"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
)

// shellAdvice matches the parts of a stored message that tell a user which shell command to run. Pages have buttons
// instead, and remove them.
var shellAdvice = regexp.MustCompile(` ?Read the (?:new )?plan, and if it is right, approve (?:all of )?it: chant approve .*? --approver \S+?(?: --sign)?(?:; then run the apply again\.|$)` +
	"|; [^;]* `chant waive \\w+` (?:and|with) the arguments of the approve line" +
	"|, until `chant unfreeze [^`]*`" +
	`|; chant ci run record with --forge writes it| Then run the apply again\.| or with chant run --components|, or run this again,` +
	`| \(or run that in a checkout that can push to the ledger\)| \(a team counts only in a run with --forge\)`)

var (
	principalWord = regexp.MustCompile(`\b[a-zA-Z]+(?:@[\w.:\[\]-]+)?:@?[\w./-]*\w`)
	cancelledBy   = regexp.MustCompile(`cancelled by \S+`)
)

// wording turns chant's stored sentences into those of a page about a repository on one forge.
type wording engine.Instance

// text removes advice about shell commands, and shortens the names of the forge's own accounts and teams.
func (w wording) text(s string) string {
	return principalWord.ReplaceAllStringFunc(shellAdvice.ReplaceAllString(s, ""), w.name)
}

// output prepares the text of a plan or an apply for a page. It changes only the name after "cancelled by",
// which loses the prefix that names the forge.
func (w wording) output(s string) string { return cancelledBy.ReplaceAllStringFunc(s, w.text) }

func (w wording) name(principal string) string { return engine.Instance(w).ShortName(principal) }

func (w wording) names(principals []string) (names []string) {
	for _, p := range principals {
		names = append(names, w.name(p))
	}
	return names
}

// approvers returns the short names of approvers. It leaves out the placeholder of a merge that needed no approval, which
// would look like an account.
func (w wording) approvers(principals []string) []string {
	return w.names(lists.Without(principals, []string{gate.Nobody}))
}

// run rewords the parts of a run's page that package pages derives from its report.
func (w wording) run(page *pages.Run) {
	page.Verdict, page.Message = w.text(page.Verdict), w.text(page.Message)
	for i, m := range page.Members {
		page.Members[i].Remark, page.Members[i].Error = w.text(m.Remark), w.output(m.Error)
	}
	for i, row := range page.WaveRows {
		page.WaveRows[i].Decided = w.text(row.Decided)
	}
	for i, a := range page.Approvals {
		page.Approvals[i].ApprovedBy = w.names(a.ApprovedBy)
	}
	for i, g := range page.Gates {
		page.Gates[i].ApprovedBy = w.names(g.ApprovedBy)
	}
	for i, r := range page.Rounds {
		page.Rounds[i].Gate.ApprovedBy = w.names(r.Gate.ApprovedBy)
	}
	for i, line := range page.Log {
		page.Log[i].Text = w.output(line.Text)
	}
}
