package scaffold

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/snippet"
)

// findings collects the Result, without repeating a warning.
type findings struct {
	*Result

	existing *existing          // has the names of the files that advice refers to
	warned   map[[2]string]bool // by message and subject
}

func (res *findings) asCommandPolicy() string {
	policy := snippet.Object(snippet.Set("name", snippet.Text("custom")), snippet.Set("command", snippet.Text("PROGRAM")))
	return "to run it as a policy, which gets $SHOWFILE, " + snippet.In(res.existing.workspaceFile, snippet.Set("x-bot.policies", snippet.List(policy))).Add()
}

// warnAboutEntry warns about a value that the user must set in a root's entry or rule. It replaces FILE in the message
// with the name of the config file.
func (res *findings) warnAboutEntry(code, message string, about ...string) {
	res.warn(code, strings.ReplaceAll(message, "FILE", res.existing.configFile), about...)
}

func (res *findings) warnAboutLines(prefix string, problems []string) {
	const shown = 10
	for _, problem := range problems[:min(len(problems), shown)] {
		res.warn("codeowners", prefix+problem)
	}
	if len(problems) > shown {
		res.warn("codeowners", "CODEOWNERS has more such lines. Once the declaration uses it, chant workspace check lists them.")
	}
}

func (res *findings) guessBecause(r *Root, setting, file string) {
	if file != "" {
		r.guess(setting)
		res.warn("assumed-state", "These files show a tool or script that may choose another workspace or backend, so those settings are guesses. Compare the roots with their backends: run chant roots --check.", file)
	}
}

func (res *findings) pending() map[string][]byte {
	pending := map[string][]byte{}
	for _, f := range res.Files {
		pending[f.Name] = []byte(f.Content)
	}
	return pending
}

// parses reports whether a directory has no parse problem, and otherwise adds the problem to Unparsed.
func (res *findings) parses(dir, problem string) bool {
	if problem != "" && !slices.Contains(res.Unparsed, Finding{dir, problem}) {
		res.Unparsed = append(res.Unparsed, Finding{dir, problem})
	}
	return problem == ""
}

func (res *findings) skip(dir, why string) {
	res.Skipped = append(res.Skipped, Finding{dir, why})
}

// warn adds to an earlier warning with the same message.
func (res *findings) warn(code, message string, about ...string) {
	i := slices.IndexFunc(res.Warnings, func(w Warning) bool { return w.Message == message })
	if i < 0 {
		i = len(res.Warnings)
		res.Warnings = append(res.Warnings, Warning{Code: code, Message: message})
	}
	for _, name := range about {
		if key := [2]string{message, name}; !res.warned[key] {
			res.warned[key] = true
			res.Warnings[i].About = append(res.Warnings[i].About, name)
		}
	}
}

// added returns the roots that the declaration does not have yet.
func (res *findings) added() []*Root {
	return slices.DeleteFunc(slices.Clone(res.Roots), func(r *Root) bool { return r.Declared })
}

func (res *findings) addApplier(what, file string) {
	if f := (Finding{what, file}); !slices.Contains(res.Appliers, f) {
		res.Appliers = append(res.Appliers, f)
	}
}
