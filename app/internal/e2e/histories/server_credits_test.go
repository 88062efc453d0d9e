//go:build e2e || soak

package histories

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// A creditJudge judges who is said to have written, merged and approved each change, and when it applied.
type creditJudge struct{ *serverWorld }

const (
	miscredited rule = "untrue author, merger or approver"
	uncredited  rule = "change missing from the list of changes"
	falseTime   rule = "untrue time of an apply"
	omitted     rule = "event missing from a timeline"
)

// A listedChange is a row of the CSV file of changes.
type listedChange struct {
	number             int
	env, root, address string
	authors, approvers []string
	merger             string
}

// resource returns the row's resource as an input names it.
func (c listedChange) resource() string {
	return c.root + "/" + strings.TrimPrefix(c.address, "terraform_data.")
}

// A pullDetail is what the API says of a pull request.
type pullDetail struct {
	PageURL string
	Envs    []struct {
		Env, Phase string
		ApprovedBy []string
	}
	Timeline []struct {
		At        time.Time
		Env, Text string
	}
}

// tells reports whether an event of the timeline has all of some words.
func (d pullDetail) tells(words ...string) bool {
	for _, e := range d.Timeline {
		if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(e.Text, word) }) {
			return true
		}
	}
	return false
}

var (
	namedMerger = regexp.MustCompile(`merged,? by ([\w-]+)`)
	personName  = regexp.MustCompile(`[\w-]+`)
)

// people returns the first logins of the people in a list.
func people(list string) []string {
	return personName.FindAllString(strings.ReplaceAll(list, "-renamed", ""), -1)
}

func pathOf(address string) string { return forgetest.Must(url.Parse(address)).RequestURI() }

func (w creditJudge) listedChanges() (all []listedChange) {
	rows := forgetest.Must(csv.NewReader(strings.NewReader(w.server.get("/changes.csv"))).ReadAll())
	for _, row := range rows[1:] {
		cell := func(column string) string {
			if i := slices.Index(rows[0], column); i >= 0 {
				return row[i]
			}
			return ""
		}
		number, _ := strconv.Atoi(cell("pull_request"))
		all = append(all, listedChange{
			number: number, env: cell("environment"), root: cell("root"), address: cell("address"),
			authors: people(cell("written_by")), approvers: people(cell("approved_by")), merger: cell("merged_by"),
		})
	}
	return all
}

// credits judges a history that has ended. The ledger and the final notes keep all that they have said.
func (w creditJudge) credits() *fault {
	if len(w.judge.unowned) > 0 { // a rewrite gives changes to the person who made it
		return nil
	}
	all := w.listedChanges()
	for _, p := range w.pulls {
		if !p.merged {
			continue
		}
		var detail pullDetail
		w.check(json.Unmarshal([]byte(w.server.get(fmt.Sprintf("/api/v1/pulls/%d?repository=acme/infra", p.Number))), &detail))
		own := slices.DeleteFunc(slices.Clone(all), func(c listedChange) bool { return c.number != p.Number })
		f := cmp.Or(w.judgeChanges(p, own), w.judgeMend(p, own), w.judgeApprovers(p, own, detail), w.judgeMerger(p, detail), w.judgeTimeline(p, detail), w.judgeTime(p, detail))
		if f != nil {
			return &fault{f.rule, p.name + ": " + f.detail}
		}
	}
	return w.judgeRootPages(all)
}

// judgeChanges checks the rows of the CSV file that name a pull request.
func (w creditJudge) judgeChanges(p *serverPull, rows []listedChange) *fault {
	for _, c := range rows {
		if !slices.Contains(c.authors, p.author) || c.merger != "" && p.merger != "" && people(c.merger)[0] != p.merger {
			return &fault{miscredited, fmt.Sprintf("%s is listed as written by %v and merged by %s", c.resource(), c.authors, c.merger)}
		}
		for _, who := range c.approvers {
			if why := w.judge.whyNotApprover(who, p.request, c.resource()); why != "" {
				return &fault{miscredited, fmt.Sprintf("%s is listed as approved by %v, and %s %s", c.resource(), c.approvers, who, why)}
			}
		}
	}
	return nil
}

// whyNotApprover says why a person's approval cannot be what allowed a pull request's change to a resource, or is "".
func (j *serverJudge) whyNotApprover(who string, r *request, resource string) string {
	given := slices.DeleteFunc(slices.Clone(j.consents), func(c *consent) bool { return c.by != who || c.waiver })
	i := slices.IndexFunc(r.inputs, func(i input) bool { return i.resource() == resource })
	afterMerge := slices.ContainsFunc(given, func(c *consent) bool { return c.request == nil })
	onOwn := slices.ContainsFunc(given, func(c *consent) bool { return c.request == r })
	switch {
	case len(given) == 0:
		return "has approved nothing"
	// A failure or drift changes the action, which only a later approval shows.
	case i < 0 || len(inputsOf(input(resource).root(), j.fragile))+len(j.byHand) > 0:
		return ""
	case who == r.author:
		return "wrote it"
	case !slices.ContainsFunc(given, func(c *consent) bool {
		return c.request == nil || c.request.revoked < c.given || c.request.revoked > j.appliedAt[r.inputs[i]]
	}) && j.appliedAt[r.inputs[i]] > 0:
		return "had that approval revoked"
	case !onOwn && !afterMerge && j.mergeRevoked == 0 && len(j.reviewers(r, input(resource).root(), r.landed)) > 0:
		return "approved only a pull request that inherited it"
	}
	return ""
}

// judgeMend checks that a fix which has let a failed change apply is listed, and that its approvers are named beside that
// change.
func (w creditJudge) judgeMend(p *serverPull, rows []listedChange) *fault {
	for _, i := range p.fixedInputs {
		if !slices.Contains(w.judge.applied, i) {
			continue
		}
		origin := w.pulls[slices.IndexFunc(w.pulls, func(other *serverPull) bool { return slices.Contains(other.inputs, i) })]
		for _, c := range w.judge.consents {
			if c.request == p.request && !strings.Contains(fmt.Sprint(w.notes(origin)), c.by) {
				return &fault{unnamed, fmt.Sprintf("%s approved the replacement, and the note of %s omits that", c.by, origin.name)}
			}
		}
		if !slices.ContainsFunc(rows, func(c listedChange) bool { return c.root == i.root() }) {
			return &fault{uncredited, fmt.Sprint("it has let ", i, " apply")}
		}
	}
	return nil
}

// judgeApprovers checks that the API and the note name the same approvers as the CSV file.
func (w creditJudge) judgeApprovers(p *serverPull, rows []listedChange, detail pullDetail) *fault {
	for _, env := range detail.Envs {
		var listed []string
		for _, c := range rows {
			if c.env == env.Env {
				listed = append(listed, c.approvers...)
			}
		}
		listed = slices.Compact(slices.Sorted(slices.Values(listed)))
		named := slices.Sorted(slices.Values(people(strings.Join(env.ApprovedBy, " "))))
		if env.Phase != "applied" || len(listed) == 0 {
			continue
		}
		if !slices.Equal(listed, named) {
			return &fault{miscredited, fmt.Sprintf("in %s the CSV file names %v as approvers, and the API %v", env.Env, listed, named)}
		}
		if _, row, found := strings.Cut(w.reading(p).states[env.Env], "approved by "); found && !slices.Equal(listed, slices.Sorted(slices.Values(people(row)))) {
			return &fault{miscredited, fmt.Sprintf("in %s the CSV file names %v as approvers, and the note %s", env.Env, listed, row)}
		}
	}
	return nil
}

func (w creditJudge) judgeMerger(p *serverPull, detail pullDetail) *fault {
	for _, match := range namedMerger.FindAllStringSubmatch(string(plainText(w.server.get(pathOf(detail.PageURL)))), -1) {
		if p.merger != "" && people(match[1])[0] != p.merger {
			return &fault{miscredited, fmt.Sprintf("%s merged it, and its page says %q", p.merger, match[0])}
		}
	}
	return nil
}

// judgeTimeline checks that the timeline has what people did to end the waits of a merge that applied last.
func (w creditJudge) judgeTimeline(p *serverPull, detail pullDetail) *fault {
	j := w.judge
	if j.tip().request != p.request || !slices.ContainsFunc(j.tip().inputs, func(i input) bool { return slices.Contains(p.inputs, i) }) {
		return nil
	}
	for _, i := range p.inputs {
		applied := j.appliedAt[i]
		atGate := slices.DeleteFunc(slices.Clone(j.consents), func(c *consent) bool {
			return c.request != nil || c.waiver || !slices.Contains(c.saw, i) || c.given > applied
		})
		var missing string
		switch thawed := j.thawed[i.root()]; {
		case applied == 0:
		case thawed > p.landed && thawed < applied && !detail.tells("unfr", admin):
			missing = "the unfreeze"
		case slices.Contains(j.failed, i) && j.failedAt[i.root()] >= p.landed && !detail.tells("retried"):
			missing = "the retry"
		case len(atGate) == 1 && !slices.ContainsFunc(j.consents, func(c *consent) bool { return c.request != nil }) && !detail.tells("after the merge", atGate[0].by):
			missing = "the approval by " + atGate[0].by
		}
		if missing != "" {
			return &fault{omitted, fmt.Sprintf("%v lacks %s", detail.Timeline, missing)}
		}
	}
	return nil
}

// judgeTime checks that the last merge is not said to have applied before its states were written, and that its page has
// that time for each environment.
func (w creditJudge) judgeTime(p *serverPull, detail pullDetail) *fault {
	page := w.server.get(pathOf(detail.PageURL))
	for _, e := range detail.Timeline {
		if !strings.HasPrefix(e.Text, "applied") {
			continue
		}
		row := regexp.MustCompile(`(?m)^<tr><td><time datetime="` + e.At.UTC().Format(time.RFC3339) + `">.*>` + e.Env + `\b.*applied`)
		if !row.MatchString(page) {
			return &fault{falseTime, fmt.Sprintf("the API says %s in %s, and its page does not", e.At, e.Env)}
		}
		for _, i := range p.inputs {
			state, err := os.Stat(w.path(stateFile(i.root())))
			last := w.judge.tip().request == p.request && len(w.judge.byHand) == 0
			if err == nil && last && w.envOf(i.root()) == e.Env && slices.Contains(w.judge.deployed, i) && e.At.Before(state.ModTime().Truncate(time.Millisecond)) {
				return &fault{falseTime, fmt.Sprintf("it says %s, and %s applied at %s", e.At, i, state.ModTime())}
			}
		}
	}
	return nil
}

// judgeRootPages checks that the page of a root names nobody beside a change whom the CSV file does not.
func (w creditJudge) judgeRootPages(rows []listedChange) *fault {
	for _, root := range w.listedRoots() {
		if !slices.ContainsFunc(rows, func(c listedChange) bool { return c.root == root.Name }) {
			continue
		}
		for line := range strings.Lines(string(plainText(strings.ReplaceAll(w.server.get(pathOf(root.URL)), "</td>", " ")))) {
			if strings.Contains(line, " Apply of #") { // a run, with the authors of all its roots
				continue
			}
			var known []string
			for _, c := range rows {
				if c.root == root.Name && strings.Contains(line, c.address+" ") && strings.Contains(line, fmt.Sprintf("#%d ", c.number)) {
					known = slices.Concat(known, c.approvers, c.authors)
				}
			}
			for _, who := range people(line) {
				if len(known) > 0 && w.accounts[who] != nil && !slices.Contains(known, who) {
					return &fault{miscredited, fmt.Sprintf("the page of %s names %s in %q, and the CSV file only %v", root.Name, who, line, known)}
				}
			}
		}
	}
	return nil
}
