package scaffold

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// runStep is a run step of a workflow.
type runStep struct {
	script   string
	programs []string
	code     string    // script, and the scripts of the repository that it names
	vars     shellVars // the variables when the step starts
	why      string    // why it cannot be a hook, or ""
}

var (
	engineCall = regexp.MustCompile(`\b(terraform|tofu|terragrunt)[^\s/]*\s+(-\S+\s+)*(init|plan|apply|workspace|validate|output|show|state|import|providers|get|run)\b`)
	// fileProgram matches the programs that do the same whether they run before or after terraform init.
	fileProgram = regexp.MustCompile(`^(sops|age|gpg|openssl|base64|vault|aws|gcloud|az|curl|envsubst|jq|yq|sed|cat|cp|mv|ln|tee|echo|printf|mkdir|chmod|zip|set)$`)
	idleScript  = regexp.MustCompile("^(\\s*((echo|printf|ls|pwd|env|true|export)\\b[^>|&;\\n(`]*|rm( -\\w+)* (\\./)?\\.(terraform|terragrunt-cache)/?)\\s*(&&|;|\\n|$))+$")
	scriptName  = regexp.MustCompile(`(^|/)[^./]+$|\.(sh|bash|py|rb|js|mk)$`)
	pullVar     = regexp.MustCompile(`\$\{?(PLANFILE|SHOWFILE|POLICYCHECKFILE|COMMENT_ARGS|USER_NAME|PULL_(NUM|URL|AUTHOR)|HEAD_(COMMIT|BRANCH_NAME)|(HEAD|BASE)_REPO_(NAME|OWNER)|ATLANTIS_\w+)\b`)
	// namedLiteral matches NAME=value, name: value and --name value, unless the value is computed.
	namedLiteral = regexp.MustCompile("(?:([\\w-]+)[\\\\\"']*\\s*[=:]\\s*|\\s-([\\w-]+) +)[\\\\\"']*[^\\s$`\\\\\"'-]")
	secretPlace  = regexp.MustCompile(`(?i)[-_](id|name|file|path|fd)$`)
	loginLiteral = regexp.MustCompile(`(?i)\b(bearer|basic|token) +\w|\s(-u|--user) +\S+:\w`)
)

// runStep follows a step, and decides whether it would do the same as a hook.
func (s *workflowStage) runStep(n *project.Node) {
	text := func(field string) string { return looseyaml.Text(n.Get(field)) }
	step := runStep{script: strings.TrimSpace(cmp.Or(looseyaml.Text(n), text("command"))), vars: s.runVars()}
	step.programs = s.run(step.script, s.runVars())
	if len(step.programs) == 0 {
		return
	}
	step.code = s.withScripts(step)
	runs := func(is func(string) bool) bool { return slices.ContainsFunc(step.programs, is) }
	switch {
	case engineCall.MatchString(step.code), runs(func(p string) bool { return engineProgram.MatchString(path.Base(step.vars.expand(p))) }):
		step.why = `chant runs init, plan and apply itself; put other work before init in the root's "hooks"`
		s.initialised = s.initialised || engineCall.MatchString(step.code)
	case s.name == "policy_check":
		step.why = s.result.asCommandPolicy()
	case s.planned != "" || s.name != "plan":
		step.why = "hooks run only before init; move other work to CI"
	case idleScript.MatchString(step.script):
		step.why = "it changes nothing in a fresh checkout"
	case s.initialised && (strings.Contains(step.code, ".terra") || runs(func(p string) bool { return !fileProgram.MatchString(p) })):
		step.why = `it may need an initialised directory; move it to CI, or to the root's "hooks" if it works before init`
	case text("shell") != "" && text("shell") != "sh", n.Get("shellArgs") != nil, n.Get("output") != nil && text("output") != "show", strings.Contains(step.script, "<<"):
		step.why = `it has its own shell, hidden output or a here-document; move it to a script, and add that to the root's "hooks"`
	case runs(func(p string) bool { return path.IsAbs(p) && !strings.Contains(p, "/bin/") }):
		step.why = `its program is not in the repository; commit it, and add it to the root's "hooks"`
	case hasSecret(step.script):
		step.why = `it may contain a secret; move that to the credentials, and add the command to the root's "hooks"`
	case step.missingVar() != "":
		step.why = "it reads $" + step.missingVar() + ", which a hook does not get"
	}
	s.runs = append(s.runs, step)
}

func (s *workflowStage) withScripts(step runStep) string {
	texts := []string{step.script}
	for _, word := range slices.Concat(shellCommands(step.script)...) {
		if word == "make" {
			word = "Makefile"
		}
		if file := path.Join(s.root.Dir, ownDir.ReplaceAllString(step.vars.expand(word), "")); scriptName.MatchString(file) && s.checkout.has(file) {
			text, _ := fs.ReadFile(s.checkout.fsys, file) // the hook reports a script that cannot be read
			texts = append(texts, string(text))
		}
	}
	return strings.Join(texts, "\n")
}

func hasSecret(script string) bool {
	return urlSecret.MatchString(script) || loginLiteral.MatchString(script) || slices.ContainsFunc(namedLiteral.FindAllStringSubmatch(script, -1), func(m []string) bool {
		name := strings.ReplaceAll(m[1]+m[2], "-", "_")
		return secretName.MatchString(name) && !secretPlace.MatchString(name)
	})
}

// reads lists the workflow's variables that the step names. A template or a nested script may read any.
func (r runStep) reads() []string {
	indirect := r.code != r.script || slices.Contains(r.programs, "envsubst")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.vars)), func(name string) bool {
		named, _ := regexp.MatchString(`\b`+regexp.QuoteMeta(name)+`\b`, r.code)
		return !assignment.MatchString(name+"=") || !named && (!indirect || !r.canCopy(name) || name == "BASE_BRANCH_NAME" || providerVar.MatchString(name))
	})
}

func (r runStep) canCopy(name string) bool {
	return !isUnknown(r.vars[name]) && !secretName.MatchString(name) && !urlSecret.MatchString(r.vars[name])
}

func (r runStep) missingVar() string {
	if m := pullVar.FindStringSubmatch(r.code); m != nil {
		return m[1]
	}
	return cmp.Or(slices.DeleteFunc(r.reads(), r.canCopy)...)
}

// hookWrites guesses whether a step so far writes a file.
func (s *workflowStage) hookWrites(file string) bool {
	return fs.ValidPath(path.Join(s.root.Dir, file)) && slices.ContainsFunc(s.runs, func(r runStep) bool {
		return r.why == "" && strings.Contains(r.vars.expand(r.code), path.Base(file))
	})
}

// importHooks gives the root its hooks and lists the other run steps. workspace is the root's.
func (s *workflowStage) importHooks(workspace string) {
	given := shellVars{"WORKSPACE": workspace, "REPO_REL_DIR": s.root.Dir}
	for _, step := range s.runs {
		if step.why != "" || s.planned == "" {
			// Only the program is shown, because arguments may hold secrets.
			program, _, _ := strings.Cut(step.programs[0], " ")
			s.result.lose(s.what+": run "+program, cmp.Or(step.why, `it may be the step that plans; if it only prepares files, add it to the root's "hooks"`))
			continue
		}
		var exports strings.Builder
		for _, name := range step.reads() {
			if value := step.vars[name]; value != given[name] {
				exports.WriteString("export " + name + "='" + strings.ReplaceAll(value, "'", `'\''`) + "'; ")
			}
		}
		s.root.Hooks.BeforeInit = append(s.root.Hooks.BeforeInit, exports.String()+step.script)
	}
	if s.root.Hooks.Any() {
		s.result.warn("hooks", "Run steps of these projects became hooks. They run in the sandbox, so install their programs and put their keys in the credentials. See docs/guides/hooks.md.", cmp.Or(s.root.project.name, s.root.Dir))
	}
}
