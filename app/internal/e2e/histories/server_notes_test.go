//go:build e2e || soak

package histories

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A sight is the text of a note or of a status, as a person reads it.
type sight string

var (
	addedInput      = regexp.MustCompile(`(?m)^\+ +(?:\[[^\]]+\] )?(?:input|value): +` + inputPattern)
	previewedRecord = regexp.MustCompile(`(?m)^~ terraform_data.record\n-.*\n\+ +input: "prod-dns/record=\(known after apply`)
	removedValue    = regexp.MustCompile(`(?m)^- +(?:\[[^\]]+\] )?value: +` + inputPattern)
	earlierRead     = regexp.MustCompile(`(?m)^For (.*), an earlier plan read the cloud (?:at|between) \d`)
	linkedRun       = regexp.MustCompile(`/(?:plans|runs)/\d+`)
	commentLine     = regexp.MustCompile(`(?m)^chant approve \S+ \S+ --plan .*$`)
	waiveLine       = regexp.MustCompile(`(?m)^chant waive \S+ \S+ \S+ --plan .*$`)
	askedComment    = regexp.MustCompile("[cC]omment `(chant (?:apply|plan|unlock)[^`]*)`")
	awaitedCheck    = regexp.MustCompile("waits for the checks of `?(\\w{12})|(\\w{12})`? is not green: |applies with `?([0-9a-f]{12})")
	awaitedUndo     = regexp.MustCompile("that `(\\w{12})` undoes, and waits until that commit or a later one is green")
	askedEdit       = regexp.MustCompile(`approve and merge a pull request with any edit to`)
	goneBranch      = regexp.MustCompile(`(?i)branch.* (is gone|no longer exists|does not exist)`)
	askedMerge      = regexp.MustCompile(`(?i)(next|a new) (green commit|merge)`)
	askedReview     = regexp.MustCompile(`review it on \[its run page\]\(http://[^/]+(/runs/\d+)\?commit=\w+\), and post the approve line from there`)
	earlierEnv      = regexp.MustCompile(`waits for \x60(\w+)\x60 to apply|\| waits for (\w+) \|`)
	namedFreeze     = regexp.MustCompile(`chant unfreeze |is frozen|roots? frozen`)
	noteMarker      = regexp.MustCompile(`^<!-- chant-pr:(\w+)`)
	lineOfRoot      = regexp.MustCompile(`^chant (?:approve|waive \S+) \S+ \S+-root-([a-z]+)_([a-z]+)\.`)
	blockingPull    = regexp.MustCompile(`\*\*Blocked:\*\*.* #(\d+)`)
)

// shown returns the new values in a note's diff. A record whose version is known after apply follows the disk in the same note.
func (s sight) shown() []input {
	inputs := s.matching(addedInput)
	if previewedRecord.MatchString(string(s)) {
		for _, disk := range inputsOf(upstreamRoot, inputs) {
			inputs = append(inputs, readerInputOf(disk))
		}
	}
	return inputs
}

// overwritten returns the old values of the cloud in a note's diff.
func (s sight) overwritten() []input { return s.matching(removedValue) }

// readEarlier reports whether a note says that the plan of a root did not read the cloud.
func (s sight) readEarlier(root string) bool {
	return slices.ContainsFunc(earlierRead.FindAllStringSubmatch(string(s), -1), func(match []string) bool { return strings.Contains(match[1], "`"+root+"`") })
}

func (s sight) matching(pattern *regexp.Regexp) (inputs []input) {
	for _, match := range pattern.FindAllStringSubmatch(string(s), -1) {
		inputs = append(inputs, input(match[1]))
	}
	return inputs
}

// offered is like shown, but omits a root that only waits for its upstream's output. The note's approve command does
// not cover that root.
func (s sight) offered() []input {
	if s.says("`" + readerRoot + "` is not covered") {
		return s.shown()
	}
	return without(s.shown(), inputsOf(readerRoot, s.shown()))
}

// env returns the environment that a note is about, or "".
func (s sight) env() string {
	if match := noteMarker.FindStringSubmatch(string(s)); match != nil {
		return match[1]
	}
	return ""
}

func (s sight) says(words string) bool { return strings.Contains(string(s), words) }

// line returns the first approve command, or "". One for a hotfix does not count, because every wait must end without a
// hotfix.
func (s sight) line() string {
	for _, line := range commentLine.FindAllString(string(s), -1) {
		if !strings.Contains(line, "-hotfix-") {
			return line
		}
	}
	return ""
}

// hotfixLine returns the first approve command for a hotfix, with a reason, or "".
func (s sight) hotfixLine() string {
	for _, line := range commentLine.FindAllString(string(s), -1) {
		if command, _, _ := strings.Cut(line, " --reason"); strings.Contains(line, "-hotfix-") {
			return command + " --reason outage"
		}
	}
	return ""
}

func (s sight) waiveLines() []string { return slices.Compact(waiveLine.FindAllString(string(s), -1)) }

// rootOfLine returns the one root that an approve command is for, as the first commit calls it, or "".
func rootOfLine(line string) string {
	match := lineOfRoot.FindStringSubmatch(line)
	if match == nil {
		return ""
	}
	return strings.Replace(match[1], "live", "prod", 1) + "-" + match[2]
}

// onlyFor leaves out the inputs of other roots, unless root is "". A script is of no root.
func onlyFor(root string, inputs []input) []input {
	return slices.DeleteFunc(inputs, func(i input) bool { return root != "" && i.root() != root && slices.Contains(serverRoots, i.root()) })
}

// names reports whether a note mentions a merged pull request.
func (s sight) names(number int, commit string) bool {
	return regexp.MustCompile(fmt.Sprintf(`#\x{200b}?%d\b|read commit \x60?%.12s`, number, commit)).MatchString(string(s))
}

// An advice is a next step. It has one field set, or none if a text gives no step.
type advice struct {
	comment string
	commit  string // whose checks must pass
	revert  string // likewise, for a later commit that undoes the change
	propose act    // open such a pull request, have it approved, and merge it
	page    string // the path of the run page whose approve command is to be posted
	behind  string // the number of the pull request that has the step
	earlier string // the environment that has the step
	thaw    bool   // a freeze must end
}

func (a advice) isElsewhere() bool { return a.behind+a.earlier != "" }

// on adds the pull request's number to `chant apply`, whose meaning depends on where it is posted.
func (a advice) on(number int) advice {
	if a.comment == "chant apply" {
		a.comment += fmt.Sprint(" on #", number)
	}
	return a
}

func (s sight) advice() advice {
	group := func(pattern *regexp.Regexp) string {
		if match := pattern.FindStringSubmatch(string(s)); match != nil {
			return strings.Join(match[1:], "")
		}
		return ""
	}
	switch {
	case s.says("Nobody can waive this"):
		return advice{propose: reverts}
	case s.line() != "":
		return advice{comment: s.line()}
	case group(askedComment) != "":
		return advice{comment: group(askedComment)}
	case goneBranch.MatchString(string(s)):
		return advice{propose: fixesBranch}
	case askedEdit.MatchString(string(s)):
		return advice{propose: touchesRules}
	case group(awaitedCheck) != "":
		return advice{commit: group(awaitedCheck)}
	case group(awaitedUndo) != "":
		return advice{revert: group(awaitedUndo)}
	case askedMerge.MatchString(string(s)):
		return advice{propose: edits}
	case group(askedReview) != "":
		return advice{page: group(askedReview)}
	case namedFreeze.MatchString(string(s)):
		return advice{thaw: true}
	case group(earlierEnv) != "":
		return advice{earlier: group(earlierEnv)}
	}
	return advice{behind: group(blockingPull)}
}
