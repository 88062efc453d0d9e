//go:build e2e || soak

package histories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/forges/forgetest"
)

const (
	falseRoot    rule = "untrue state of a root"
	falseReason  rule = "untrue reason code"
	falseResult  rule = "untrue result"
	falseCommit  rule = "untrue status of a merge commit"
	hiddenCause  rule = "failure of the earlier environment not named"
	unnamed      rule = "approver not named"
	unlisted     rule = "overview or metric disagrees with the statuses"
	missedUpdate rule = "a sweep changes what an idle server shows"
	takenBack    rule = "request for a new approval that ends by itself"
)

// A listing is a row of the overview's table of merges that wait.
type listing struct {
	number              int
	env, reason, status string
}

var (
	listedMerge  = regexp.MustCompile(`(?m)^<tr><td class="words">.*?#(\d+) .*?</td><td data-label="in">.*?</td><td>(\w+)</td><td data-label="merged">.*<span class="status[^"]*">([a-z-]+)</span> (.*)</td></tr>$`)
	reasonSeries = regexp.MustCompile(`(?m)^chant_oldest_unapplied_merge_seconds\{env="(\w+)",.*reason="([a-z-]+)"`)
	isApplied    = regexp.MustCompile(`^applied(: | \d|,|$)`)
	saysFailed   = regexp.MustCompile(`fail|not green`)
	devFailure   = regexp.MustCompile(`dev.*fail|fail.*dev`)
)

// surfaces compares what an idle server shows in each place with the states, and with the other places.
func (w *serverWorld) surfaces() *fault {
	rows := w.listings()
	f := cmp.Or(w.judgeRoots(rows), w.judgeMetric(rows))
	for _, p := range w.pulls {
		if f != nil || !p.merged || p.dropped {
			continue
		}
		if f = cmp.Or(w.judgeListings(p, rows), w.judgeResult(p), w.judgeFailure(p), (outcomeJudge{w}).judgeOutcome(p)); f != nil {
			f.detail = p.name + ": " + f.detail
		}
	}
	return f
}

func (w *serverWorld) listings() (rows []listing) {
	for _, match := range listedMerge.FindAllStringSubmatch(w.server.get("/"), -1) {
		number, _ := strconv.Atoi(match[1])
		rows = append(rows, listing{number, match[2], match[3], string(plainText(match[4]))})
	}
	return rows
}

// statusIn returns the state and the description of a commit's apply status in an environment.
func (w *serverWorld) statusIn(commit, env string) (state string, description sight) {
	s := w.repo.Status(commit, applyStatus+"@"+env)
	if s.State == "" {
		s = w.repo.Status(commit, applyStatus)
	}
	return s.State, sight(s.Description)
}

// stateIn is statusIn for a pull request. If its statuses are combined, only its note tells the environments apart.
func (w *serverWorld) stateIn(p *serverPull, env string) (state string, description sight) {
	if note := w.reading(p); note.states[env] != "" && len(note.envs) > 1 {
		return note.state(env), sight(note.states[env])
	}
	return w.statusIn(p.Head(), env)
}

func (w *serverWorld) envOf(root string) string { return w.judge.tip().envs[root].Name }

// A listedRoot is what the API says of a root.
type listedRoot struct {
	Name, Status, Reason, URL string
	Applied                   rootMerge
	Pending                   []rootMerge
}

type rootMerge struct {
	Pull   struct{ Number int }
	Unsure bool
}

func (w *serverWorld) listedRoots() []listedRoot {
	var listed struct{ Items []listedRoot }
	w.check(json.Unmarshal([]byte(w.server.get("/api/v1/roots")), &listed))
	return listed.Items
}

func (w *serverWorld) judgeRoots(rows []listing) *fault {
	j := w.judge
	for _, root := range w.listedRoots() {
		if f := (outcomeJudge{w}).judgeRootMerges(root); f != nil {
			return f
		}
		// Skip the cases in which the states need not match the branch.
		if j.tip().request == nil || w.isBranchGone() || !j.tip().envs[root.Name].ApplyOnMerge {
			continue
		}
		inEnv := slices.DeleteFunc(slices.Clone(rows), func(row listing) bool { return row.env != w.envOf(root.Name) })
		checksFailed := len(inEnv) > 0 && !slices.ContainsFunc(inEnv, func(row listing) bool { return row.reason != "checks-failed" })
		var truth string
		switch {
		case j.frozen[root.Name] != (root.Status == "frozen"):
			truth = fmt.Sprint("frozen is ", j.frozen[root.Name])
		case root.Status == "frozen":
		case (root.Status == "up-to-date" || root.Status == "not-applied") && !j.agrees(root.Name):
			truth = "its state is behind the branch"
		case root.Status == "applying":
			truth = "the server is idle"
		case root.Status != "up-to-date" && root.Status != "not-applied" && len(inEnv) == 0 && j.agrees(root.Name) && j.green[j.tip().commit] && !j.isRewritten(root.Name):
			truth = "no merge waits"
		case root.Status == "failed" && len(inputsOf(root.Name, j.failed)) == 0 && !checksFailed && !saysFailed.MatchString(root.Reason):
			truth = "it has not failed"
		case checksFailed && !j.agrees(root.Name) && !saysFailed.MatchString(root.Reason):
			truth = "its merges say that a check has failed"
		}
		if truth != "" {
			return &fault{falseRoot, fmt.Sprintf("%s is %s (%s), and %s", root.Name, root.Status, root.Reason, truth)}
		}
	}
	return nil
}

func (w *serverWorld) judgeMetric(rows []listing) *fault {
	var measured, listed set
	for _, match := range reasonSeries.FindAllStringSubmatch(w.server.get("/metrics"), -1) {
		measured.put(true, match[1]+" "+match[2])
	}
	for _, row := range rows {
		listed.put(true, row.env+" "+row.reason)
	}
	return faultIf(!maps.Equal(measured, listed), unlisted, fmt.Sprintf("the metric has %v, and the overview %v", measured, listed))
}

// judgeListings checks that a merge is listed where it waits, with its status and a reason that is true.
func (w *serverWorld) judgeListings(p *serverPull, rows []listing) *fault {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row listing) bool { return row.number != p.Number })
	for _, i := range w.judge.waiting(p.request) {
		state, _ := w.stateIn(p, w.envOf(i.root()))
		if state != "success" && len(rows) == 0 {
			return &fault{unlisted, fmt.Sprint(i, " waits, and the overview does not list it")}
		}
	}
	for _, row := range rows {
		state, description := w.stateIn(p, row.env)
		// A combined status has the words of one environment, after its name.
		_, status := w.statusIn(p.Head(), row.env)
		agrees := slices.ContainsFunc(rows, func(other listing) bool {
			return status.says(other.status) && other.env == row.env || status.says(other.env) && status.says(fmt.Sprintf("%.40s", other.status))
		})
		if state == "success" || !agrees && !strings.HasPrefix(string(status), "#") {
			return &fault{unlisted, fmt.Sprintf("the overview says %q, and the status %s: %q", row.status, state, status)}
		}
		if !w.isReason(p, row) {
			return &fault{falseReason, fmt.Sprintf("%s in %s, where its status says %q", row.reason, row.env, description)}
		}
	}
	return nil
}

// isReason reports whether a reason code is true of a merge's own roots, or of those that they wait for.
func (w *serverWorld) isReason(p *serverPull, row listing) bool {
	j := w.judge
	roots := slices.DeleteFunc(p.roots(), func(root string) bool { return w.envOf(root) != row.env })
	switch row.reason {
	case "recording", "applying", "unknown", "job-failing":
		return false
	case "frozen":
		return slices.ContainsFunc(roots, func(root string) bool { return j.frozen[root] })
	case "denied":
		return slices.ContainsFunc(j.tip().inputs, j.isForbidden)
	case "failed":
		return j.everCancelled || slices.ContainsFunc(roots, func(root string) bool { return len(inputsOf(root, j.failed)) > 0 })
	case "approval":
		_, next := w.nextStep(p) // the step may be that of another environment
		return next.comment != "" || next.isElsewhere() || slices.ContainsFunc(w.notes(p), func(note sight) bool {
			return note.says("<!-- chant-pr:"+row.env+" ") && note.line() != ""
		})
	case "checks", "checks-failed", "checks-missing":
		return !j.green[j.tip().commit]
	case "earlier-environment":
		return !w.isFinishedIn("dev") || j.isRewritten("dev-app")
	}
	return true
}

// judgeResult checks what a merge says of itself once it is finished.
func (w *serverWorld) judgeResult(p *serverPull) *fault {
	j := w.judge
	for _, i := range p.inputs {
		env := w.envOf(i.root())
		own := slices.DeleteFunc(slices.Clone(p.inputs), func(other input) bool { return w.envOf(other.root()) != env })
		state, description := w.stateIn(p, env)
		ran := len(without(own, j.applied)) < len(own)
		switch {
		case state != "success" || len(j.unowned) > 0:
		case strings.HasPrefix(string(description), "superseded") && slices.Contains(j.deployed, i) && j.originOf(i).order == p.order:
			return &fault{falseResult, fmt.Sprintf("%s has applied, and the status says %q", i, description)}
		case isApplied.MatchString(string(description)) && ran:
			text := fmt.Sprint(w.notes(p))
			if missing := slices.DeleteFunc(j.credited(p.request, i.root()), func(who string) bool { return strings.Contains(text, who) }); len(missing) > 0 {
				return &fault{unnamed, fmt.Sprint(j.credited(p.request, i.root()), " approved, and the note omits ", missing)}
			}
		}
	}
	return nil
}

// judgeFailure checks that a failure is shown on the commit of the merge that caused it, and to the merges behind it.
func (w *serverWorld) judgeFailure(p *serverPull) *fault {
	j := w.judge
	for _, i := range j.waiting(p.request) {
		env := w.envOf(i.root())
		own, _ := w.stateIn(p, env)
		state, description := w.statusIn(p.MergeCommit(), env)
		if slices.Contains(j.failed, i) && own == "failure" && state != "failure" {
			return &fault{falseCommit, fmt.Sprintf("%s has failed, and its commit says %s: %q", i, state, description)}
		}
		if j.failedLate[p.MergeCommit()] && !j.green[j.tip().commit] && asksForPeople.MatchString(string(description)) {
			return &fault{falseCommit, fmt.Sprintf("its check has failed, and its commit says %q", description)}
		}
	}
	devHasFailed := j.hasFailed("dev-app") && slices.ContainsFunc(w.pulls, func(other *serverPull) bool {
		state, _ := w.stateIn(other, "dev")
		return other.merged && other.order <= p.order && state == "failure" && len(without(other.inputs, j.failed)) < len(other.inputs)
	})
	for _, note := range w.notes(p) {
		if devHasFailed && earlierEnv.MatchString(string(note)) && !devFailure.MatchString(string(note)) {
			return &fault{hiddenCause, "dev has failed, and the note says only that it waits for dev"}
		}
	}
	return nil
}

var awaitedApprovals = regexp.MustCompile(`waits for \d+ approval`)

func asksAgain(s forgetest.Status) bool {
	return strings.Contains(s.Description, "needs a new approval") || strings.Contains(s.Description, "changed after review")
}

// judgePassingStatuses reads the statuses that open pull requests had while the server was busy.
func (w *serverWorld) judgePassingStatuses() *fault {
	approved := len(w.judge.consents) > w.consentsAtRest
	w.consentsAtRest = len(w.judge.consents)
	for _, p := range w.pulls {
		all := w.repo.AllStatuses(p.Head())
		since := all[:len(all)-p.statusesAtRest[p.Head()]]
		p.statusesAtRest = map[string]int{p.Head(): len(all)}
		hasNone := w.judge.isWithdrawn(p.request) // with every approval withdrawn, the status asks for a first one
		stillAsks := func(s forgetest.Status) bool {
			return asksAgain(s) || hasNone && awaitedApprovals.MatchString(s.Description)
		}
		// An older request can rightly end, when the inherited change that it was for has applied.
		isNew := !p.askedAtRest && slices.ContainsFunc(since, asksAgain)
		p.askedAtRest = slices.ContainsFunc(w.repo.Statuses(p.Head()), asksAgain)
		if p.State() == "open" && !approved && isNew && !slices.ContainsFunc(w.repo.Statuses(p.Head()), stillAsks) {
			return &fault{takenBack, p.name + " asked for one, and nobody has given it"}
		}
	}
	return nil
}

// staysAsItIs makes a server that has had every event reconcile everything, and checks that nothing changes.
func (w *serverWorld) staysAsItIs() *fault {
	if f := w.settle(); f != nil || !w.isInformed() {
		return f
	}
	before := w.everythingShown()
	if f := w.catchUp(); f != nil {
		return f
	}
	for where, now := range w.everythingShown() {
		if now != before[where] {
			return &fault{missedUpdate, fmt.Sprintf("%s was\n%s\nand is\n%s", where, before[where], now)}
		}
	}
	return nil
}

func (w *serverWorld) everythingShown() map[string]string {
	shown := map[string]string{"the overview": fmt.Sprint(w.listings())}
	for _, p := range w.pulls {
		if p.State() == "open" { // the sweep plans those again that are outdated
			continue
		}
		shown["the notes of "+p.name] = fmt.Sprint(w.notes(p))
		for _, commit := range []string{p.Head(), p.MergeCommit()} {
			for _, s := range w.statuses(commit, applyStatus) {
				shown[fmt.Sprintf("%s of %s on %.12s", s.Context, p.name, commit)] = s.State + ": " + s.Description
			}
		}
	}
	return shown
}
