package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/pipeline"
	"github.com/chant-bot/chant/engine/project"
)

const (
	checkDuplicate   = "WSP081"
	checkOutside     = "WSP082"
	checkDrift       = "WSP101"
	checkMissing     = "WSP102"
	checkGenerator   = "WSP103"
	checkHandWritten = "WSP104"
	checkNotCompared = "WSP105"
	checkSource      = "WSP106"
)

type finding struct {
	Check      string `json:"check"`
	Severity   string `json:"severity"`
	Member     string `json:"member,omitempty"`
	Path       string `json:"path"`
	Message    string `json:"message"`
	Suppressed string `json:"suppressed,omitempty"` // the declared reason
}

type workspaceCheck struct {
	*generatedFiles

	runOthers bool
	findings  []finding
	current   int // files that match their command's output
	ticks     map[string]*tickCheck
}

// tickCheck is the tick's workflow. Every pipeline's command writes it, so it has to match only one.
type tickCheck struct {
	file project.GeneratedFile
	want []string
}

func (c *workspaceCheck) run(ctx context.Context) {
	for i, g := range c.Generated {
		if i > 0 && c.Generated[i-1].Path == g.Path {
			c.report(g, checkDuplicate, "is listed by %s and again by %s; remove one entry", c.Generated[i-1].Member.Name, g.Member.Name)
		}
		if owner, _ := c.Declaration.MemberOf(g.Path); cmp.Or(owner.Dir, ".") != g.Member.Dir && !pipeline.IsForgePath(g.Path) {
			c.report(g, checkOutside, "is outside member %s and is not a CI file; list it in the member that contains it", g.Member.Name)
		}
		for _, source := range g.Sources {
			if _, err := os.Stat(below(c.dir, source)); err != nil {
				c.report(g, checkSource, "its source %s does not exist; correct the entry's sources", source)
			}
		}
		if text, ok := c.existing(g); ok && g.HandWritten != "" {
			c.report(g, checkHandWritten, "is written by hand: %s", g.HandWritten)
		} else if ok {
			c.regenerate(ctx, g, text)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.ticks)) {
		tick := c.ticks[name]
		if text, ok := c.existing(tick.file); ok {
			c.compare(tick.file, text, tick.want...)
		}
	}
}

func (c *workspaceCheck) existing(g project.GeneratedFile) (string, bool) {
	text, err := c.read(g.Path)
	if err != nil {
		c.report(g, checkMissing, "is missing or unreadable; %s", howToGenerate(g))
	}
	return text, err == nil
}

func (c *workspaceCheck) regenerate(ctx context.Context, g project.GeneratedFile, text string) {
	switch result, err := c.rebuild(g); {
	case err != nil:
		c.report(g, checkGenerator, "its command fails: %v", err)
	case result != nil:
		c.comparePipeline(g, text, result.Files)
	case !c.runOthers:
		c.report(g, checkNotCompared, "is not compared; add --generated to run its command")
	default:
		if want, err := c.runGenerator(ctx, g); err != nil {
			c.report(g, checkGenerator, "its command fails: %v", err)
		} else {
			c.compare(g, text, want)
		}
	}
}

func (c *workspaceCheck) comparePipeline(g project.GeneratedFile, text string, files []pipeline.File) {
	i := slices.IndexFunc(files, func(f pipeline.File) bool { return f.Path == g.Path })
	if i < 0 {
		c.report(g, checkGenerator, "its command writes %s instead; correct --output", files[0].Path)
		return
	}
	c.compare(g, text, files[i].Text)
	for _, f := range files[1:] {
		if !c.declares(f.Path) {
			g.Path = f.Path
			tick := cmp.Or(c.ticks[f.Path], &tickCheck{file: g})
			tick.want, c.ticks[f.Path] = append(tick.want, f.Text), tick
		}
	}
}

func (c *workspaceCheck) compare(g project.GeneratedFile, text string, want ...string) {
	if slices.Contains(want, text) {
		c.current++
		return
	}
	same := 0
	for same < min(len(text), len(want[0])) && text[same] == want[0][same] {
		same++
	}
	c.report(g, checkDrift, "differs from its command's output at line %d; %s", strings.Count(text[:same], "\n")+1, howToGenerate(g))
}

func howToGenerate(g project.GeneratedFile) string {
	if g.Member.Dir == "." {
		return "run: " + g.Generator
	}
	return "in " + g.Member.Dir + ", run: " + g.Generator
}

func (c *workspaceCheck) report(g project.GeneratedFile, check, format string, args ...any) {
	severity := "error"
	if check == checkHandWritten || check == checkNotCompared {
		severity = "info"
	}
	if severity = cmp.Or(c.Severity[check], severity); severity != "off" {
		c.findings = append(c.findings, finding{
			Check: check, Severity: severity, Member: g.Member.Name, Path: g.Path, Message: fmt.Sprintf(format, args...),
			Suppressed: cmp.Or(g.Suppress[check], c.Suppress[g.Member.Name][check]),
		})
	}
}

func problemFindings(problems project.Problems) (findings []finding) {
	for _, p := range problems {
		f := finding{Check: p.Code, Severity: "error", Path: p.File}
		if p.Line > 0 {
			f.Message = fmt.Sprintf("line %d: ", p.Line)
		}
		p.File, p.Line = "", 0
		f.Message += p.String()
		findings = append(findings, f)
	}
	return findings
}

func (h *Host) printFindings(findings []finding, current int, asJSON bool) error {
	var failed error
	if slices.ContainsFunc(findings, func(f finding) bool { return f.Severity == "error" && f.Suppressed == "" }) {
		failed = &ExitError{Code: Failed}
	}
	if asJSON {
		return cmp.Or(h.json(struct {
			OK       bool      `json:"ok"`
			UpToDate int       `json:"upToDate"`
			Findings []finding `json:"findings"`
		}{failed == nil, current, append([]finding{}, findings...)}), failed)
	}
	for _, f := range findings {
		if f.Suppressed != "" {
			f.Severity, f.Message = "suppressed", f.Suppressed
		}
		h.sayf("%s %s %s: %s", f.Severity, f.Check, f.Path, f.Message)
	}
	if failed == nil {
		h.sayf("no errors; generated files up to date: %d", current)
	}
	return failed
}
