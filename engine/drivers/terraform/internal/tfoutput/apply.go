package tfoutput

import (
	"path/filepath"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// ResourceLine matches a line that starts with an address. Terraform puts "ADDRESS (local-exec): " before each line
// of a provisioner, which does not match.
var ResourceLine = regexp.MustCompile(`^((?:[^\s\[":]|\[(?:[\d*]+|"(?:[^"\\]|\\.)*")\])+)(?: \(deposed object (\w+)\))?: (.*)`)

var operationText = regexp.MustCompile(`^(?:(Creating|Modifying|Destroying)\.\.\.` +
	`|Still (creating|modifying|destroying)\.\.\. \[(?:.*, )?(\w+) elapsed\]` +
	`|(Creation|Modifications|Destruction) complete after (\w+))`)

var verbActions = map[string]changeset.Action{
	"creating": changeset.Create, "creation": changeset.Create,
	"modifying": changeset.Update, "modifications": changeset.Update,
	"destroying": changeset.Delete, "destruction": changeset.Delete,
}

// ReadProgress reads the output of an apply by Terraform or OpenTofu. It uses the lines that have a prefix, such as
// that of a group's member. An operation that has started and not completed is reported as failed.
func ReadProgress(output, prefix string) run.Progress {
	r := progressReader{Progress: run.Progress{Rest: record.OutcomeNotStarted, Unread: true}, destroys: map[string]destroys{}}
	incomplete := false
	for line := range strings.Lines(withoutReturns(output)) {
		if line == "Outputs:\n" { // an output's value could imitate a progress line
			incomplete = true
			break
		}
		line, found := strings.CutPrefix(line, prefix)
		if !found {
			continue
		}
		switch m := ResourceLine.FindStringSubmatch(line); {
		case m == nil:
		case strings.Contains(m[1]+ResourceID.ReplaceAllString(m[3], ""), "***"): // a secret was masked
			incomplete = true
		default:
			r.read(m[1], m[2], m[3])
		}
	}
	if incomplete {
		r.LoseOutput()
	}
	return r.Progress
}

// withoutReturns removes the carriage return that Terragrunt prints on an interrupt, anywhere in Terraform's output.
func withoutReturns(output string) string { return strings.ReplaceAll(output, "\r", "") }

type progressReader struct {
	run.Progress

	destroys map[string]destroys // by address
}

// destroys tracks the concurrent deletes at one address. The line that completes one does not say which deposed
// object it was.
type destroys struct {
	names   []string
	running int
}

func (r *progressReader) read(address, deposed, text string) {
	m := operationText.FindStringSubmatch(text)
	if m == nil {
		return
	}
	action := verbActions[strings.ToLower(m[1]+m[2]+m[4])]
	name := record.ChangeName(address, deposed)
	starts := m[1] != ""
	completes := m[4] != ""
	switch {
	case starts && action == changeset.Delete:
		r.startDestroy(address, name)
	case completes && action == changeset.Delete:
		r.completeDestroy(address, m[5])
	case completes:
		r.Set(name, action, run.Operation{Outcome: record.OutcomeApplied, Took: m[5]})
	case r.Resources[name][action].Outcome != record.OutcomeApplied:
		r.Set(name, action, run.Operation{Outcome: record.OutcomeFailed, Took: m[3]})
	}
}

func (r *progressReader) startDestroy(address, name string) {
	d := r.destroys[address]
	d.running++
	d.names = append(d.names, name)
	if r.Resources[address][changeset.Create].Outcome == record.OutcomeApplied { // create_before_destroy has deposed it
		d.names = append(d.names, address)
	}
	r.destroys[address] = d
	r.setDestroys(d.names, run.Operation{Outcome: record.OutcomeFailed})
}

func (r *progressReader) completeDestroy(address, took string) {
	d, started := r.destroys[address]
	if !started {
		d.names = []string{address}
	}
	d.running--
	if d.running > 0 {
		r.destroys[address] = d
		r.setDestroys(d.names, run.Operation{Outcome: record.OutcomeUnknown})
		return
	}
	delete(r.destroys, address)
	r.setDestroys(d.names, run.Operation{Outcome: record.OutcomeApplied, Took: took})
}

func (r *progressReader) setDestroys(names []string, op run.Operation) {
	for _, name := range names {
		r.Set(name, changeset.Delete, op)
	}
}

// ApplyResult is how the process of an apply ended.
type ApplyResult struct {
	exec.Result

	// State is the output of show -json after a failure, or absent.
	State digest.Value
}

// Progress returns how far the apply got with the resources whose addresses have a prefix.
func (res ApplyResult) Progress(prefix string, killed bool) run.Progress {
	if res.ExitCode == 0 {
		return run.Progress{Rest: record.OutcomeApplied}
	}
	p := ReadProgress(string(res.Stdout), prefix)
	if res.lacksOutput() {
		p.LoseOutput()
	} else if killed {
		p.LoseProcess()
	}
	if !res.State.IsAbsent() {
		p.Unread = false
		p.State = map[string]run.Object{}
		addObjects(p.State, res.State.Get("values").Get("root_module"), prefix)
	}
	return p
}

var resourceError = regexp.MustCompile(`(?m)^  with [\w-]+\.`)

// lacksOutput reports whether progress lines are missing, because the output was cut or a flag such as -json
// replaced it.
func (res ApplyResult) lacksOutput() bool {
	output := withoutReturns(string(res.Stdout))
	endsMidLine := output != "" && !strings.HasSuffix(output, "\n")
	cut := endsMidLine || int64(len(res.Stdout)) >= exec.DefaultMaxOutput
	noError := len(res.Stderr) == 0 && res.ExitCode < KilledCode
	noProgress := resourceError.Match(res.Stderr) && !strings.Contains(output, "ing...")
	return cut || noError || noProgress
}

func addObjects(objects map[string]run.Object, module digest.Value, prefix string) {
	for _, r := range tfjson.Items(module.Get("resources")) {
		address, _ := r.Get("address").Text()
		deposed, _ := r.Get("deposed_key").Text()
		tainted, _ := r.Get("tainted").Bool()
		if own, found := strings.CutPrefix(address, prefix); found {
			objects[record.ChangeName(own, deposed)] = run.Object{Tainted: tainted}
		}
	}
	for _, child := range tfjson.Items(module.Get("child_modules")) {
		addObjects(objects, child, prefix)
	}
}

// UnseenProgress returns what an apply had completed when its supervisor was lost. It may have continued after
// that.
func UnseenProgress(runDir, prefix string) run.Progress {
	output, _ := exec.SavedOutput(filepath.Join(runDir, layout.ApplyDir)) // if the output is lost, every outcome is unknown
	p := ReadProgress(string(output), prefix)
	p.LoseOutput()
	return p
}
