//go:build e2e || soak

package histories

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	combinedMarker  = "<!-- chant-pr:* -->"
	combinedSetting = `"note": "combined"`
	separateSetting = `"note": "separate"`
	envList         = `(\w+(?:(?:, | and )\w+)*)`
)

var (
	tableRow = regexp.MustCompile(`(?m)^\| \[?(\w+)(?:\]\([^)]*\))? \| [^|]* \| ([^|]*) \|$`)
	// These patterns match a label that names the environments of the lines that follow.
	partLabel = regexp.MustCompile(`^(?:#### In |\*\*(?:In|Only in) |<details><summary>(?:Apply a hotfix|What changes|Attributes|Outputs) in )` + envList)
	// These patterns match a label that names the environments of one line or paragraph.
	lineLabel  = regexp.MustCompile(`^(?:> \*\*In ` + envList + `:\*\*|- \*\*.* in ` + envList + `(?: \(|,|$))`)
	valueLabel = regexp.MustCompile(`^[-+! ] +\[` + envList + `\] `)
	linesLabel = regexp.MustCompile(`^To approve ` + envList + `, .*comment:$`)
	stepLabel  = regexp.MustCompile(`For ` + envList + `: `)
	finishedAs = regexp.MustCompile(`^(applied( \d| with|,|$)|superseded|nothing to apply|not affected|recorded|left out|not recorded|merged as part)`)
)

// A reading is what a person who reads a combined note learns of each environment.
type reading struct {
	envs   []string
	states map[string]string
	text   map[string]string
}

func (r reading) sight(env string) sight {
	return sight("<!-- chant-pr:" + env + " -->\n" + r.text[env])
}

// state returns the state that an environment's status would have if it were not combined with others.
func (r reading) state(env string) string {
	switch words := r.states[env]; {
	case finishedAs.MatchString(words):
		return "success"
	case strings.HasPrefix(words, "**"):
		return "failure"
	}
	return "pending"
}

// among returns the environments in a list, or nil if it has other words.
func (r reading) among(list string) []string {
	names := strings.Split(strings.ReplaceAll(list, " and ", ", "), ", ")
	if known := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return r.states[name] == "" }); len(known) > 0 && known[0] == names[0] {
		return known
	}
	return nil
}

func (r reading) labelled(label *regexp.Regexp, line string) []string {
	if match := label.FindStringSubmatch(line); match != nil {
		return r.among(strings.Join(match[1:], ""))
	}
	return nil
}

func (r reading) add(envs []string, line string) {
	for _, env := range envs {
		r.text[env] += line + "\n"
	}
}

// read gives each visible line of a combined note to the environments that its label names, or else to all.
func read(body string) reading {
	r := reading{states: map[string]string{}, text: map[string]string{}}
	table, _, _ := strings.Cut(body[strings.Index(body, "|---")+1:], "\n\n")
	for _, row := range tableRow.FindAllStringSubmatch(table, -1) {
		r.envs = append(r.envs, row[1])
		r.states[row[1]] = row[2]
		r.add(row[1:2], row[0])
	}
	part := r.envs
	var paragraph, lines []string
	for line := range strings.SplitSeq(strings.Replace(body, table, "", 1), "\n") {
		if line == "" || line == "```" || paragraph != nil && line[0] != '>' {
			paragraph = nil
		}
		if envs := slices.Concat(r.labelled(lineLabel, line), r.labelled(valueLabel, line)); len(envs) > 0 {
			paragraph = envs
		} else if envs := r.labelled(partLabel, line); envs != nil {
			part = envs
		} else if envs := r.labelled(linesLabel, line); envs != nil {
			lines = envs
		}
		switch {
		case strings.HasPrefix(line, "<!--"):
		case strings.HasPrefix(line, "**Next:** For "):
			for i, step := range stepLabel.Split(line, -1)[1:] {
				r.add(r.among(stepLabel.FindAllStringSubmatch(line, -1)[i][1]), step)
			}
		case len(lines) > 0 && strings.HasPrefix(line, "chant approve "):
			r.add(lines[:1], line)
			lines = lines[1:]
		case paragraph != nil:
			r.add(paragraph, line)
		default:
			r.add(part, line)
		}
	}
	return r
}

func TestServerJudgeReadsACombinedNote(t *testing.T) {
	t.Parallel()
	r := read(strings.Join([]string{
		combinedMarker, "### chant: 3 to change", "",
		"| Environment | Changes | State |", "|---|---|---|", "| [dev](http://x/1) | 1 changed | applied 2027-01-04 10:00 UTC |", "| prod | 2 to change | **failed** |", "",
		"**Next:** For dev: Press **Approve**. For prod: Comment `chant apply` to try again.", "",
		"> **In prod:** `prod-db` is frozen", "",
		"**In dev and prod:** `app`", "", "```diff", "~ terraform_data.web", `+     [dev] input: "dev-app/web=1"`, `+     [prod] input: "prod-app/web=1"`,
		"~ terraform_data.both", `+     input: "prod-one/image=1"`, "```", "",
		"**Only in prod:** `prod-db`", "", "```diff", `+     input: "prod-db/disk=1"`, "```", "",
		"To approve dev and prod, comment:", "", "```", "chant approve pr-1 a --plan 1", "chant approve pr-1 b --plan 2", "```",
	}, "\n"))
	dev, prod := r.sight("dev"), r.sight("prod")
	if !slices.Equal(dev.shown(), []input{"dev-app/web=1", "prod-one/image=1"}) || dev.line() != "chant approve pr-1 a --plan 1" || dev.says("frozen") || dev.says("chant apply") || r.state("dev") != "success" {
		t.Errorf("dev reads\n%s", dev)
	}
	if !slices.Equal(prod.shown(), []input{"prod-app/web=1", "prod-one/image=1", "prod-db/disk=1"}) || prod.line() != "chant approve pr-1 b --plan 2" || !prod.says("frozen") || prod.says("Press") || r.state("prod") != "failure" {
		t.Errorf("prod reads\n%s", prod)
	}
}
