package project

import (
	"cmp"
	"encoding/json"
	"strings"
)

// add returns the advice to add a block of JSON to a file. The block is written from the file's top level, with
// capitals for values that the user must fill in. It has no spaces, so that a comment shows it as one code span.
func add(file, block string) string { return "add to " + file + ": " + block }

// jsonText quotes a string as JSON. It also escapes backticks, so that no value can end a code span in Markdown.
func jsonText(s string) string {
	text, _ := json.Marshal(s) //nolint:errchkjson // a string always encodes
	return strings.ReplaceAll(string(text), "`", `\u0060`)
}

// needsGreen is the advice for a declaration without ci.green. branch may be empty.
func needsGreen(file, branch string) string {
	block := `{"ci":{"green":{"branch":` + jsonText(cmp.Or(branch, "BRANCH")) + `,"phases":{"ci":["CHECK_NAME"]},"require":["ci"]}}}`
	return "without CI, set x-bot.greenOnMerge; otherwise " + add(file, block)
}

// newRoot is the advice for a root that a step names and the project lacks.
func (p Project) newRoot(name string) string {
	return add(p.configFile(), `{"terraform":{"roots":{`+jsonText(name)+`:{"dir":"DIR"}}}}`)
}

// newEnvs is the advice to declare environments. Without x-bot.defaults, each of several needs its own gate and components.
func (d *Declaration) newEnvs(names []string) string {
	derived := d.HasEnvs() && d.Bot.HasDefaults
	alone := !d.HasEnvs() && len(names) == 1
	var envs []string
	for _, name := range names {
		fields := `"name":` + jsonText(name)
		if !derived && !alone {
			fields += `,"gate":` + jsonText(DefaultGate+"-"+name)
			if glob := name + "-*"; badComponentGlob(glob) == "" {
				fields += `,"components":[` + jsonText(glob) + `]`
			}
		}
		envs = append(envs, "{"+fields+"}")
	}
	return add(d.File, `{"x-bot":{"envs":[`+strings.Join(envs, ",")+`]}}`)
}
