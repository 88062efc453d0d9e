package cifiles

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

const (
	// engineCall matches a call of Terraform or a similar program, up to its subcommand.
	engineCall   = `(\b(terraform|tofu|terragrunt|digger|tf)|\$[({]?(?i:tf|tg|terraform|tofu|terragrunt)\w*[)}]?"?)( +(-\S+|"?\$\S+|run-all|run|stack))*`
	commandStart = `(^|[;&|(]|\b(exec|then|do)\s)[ \t@]*(\w+=\S* +)*`
	variable     = `"?\$(\([^)]*\)|[^\s;&|()])[^\s;&|)]*`
)

var (
	applyCommand = regexp.MustCompile(`(?m)^[^#\n]*(` + engineCall + ` +apply\b|` +
		`["'](terraform|tofu|terragrunt)["'],.*["']apply["']|` +
		`\b(terraspace( all)? up|(cdktf|atmos terraform|spacectl stack|terramate script run.*) deploy)\b)`)
	// openCommand matches a call whose subcommand is a variable.
	openCommand  = regexp.MustCompile(`(?m)` + commandStart + `"?` + engineCall + ` +` + variable + `( +(-\S+|` + variable + `))*[ \t\r]*($|[;&|)>#])`)
	continuation = regexp.MustCompile(`[ \t]*\\\r?\n[ \t]*`)
	// commandLead matches what stands before a command in a YAML file, a Jenkinsfile or a package.json.
	commandLead = regexp.MustCompile(`(?m)^[ \t]*(- +)*("?[\w:-]+"?: +|sh[ (]+)?["']*`)
	applyAction = regexp.MustCompile(`(?i)(terraform|tofu)-apply@|^(diggerhq/digger|terrateamio/action)@|(tfaction|tfc-workflows).*/apply`)
	applyWord   = regexp.MustCompile(`(?i)(\b|_)apply(\b|_)`)
	engineWord  = regexp.MustCompile(`(?i)terra|tofu|digger|(\b|_)(tf|iac)(\b|_)`)
	checkWord   = regexp.MustCompile(`(?i)plan|validate|fmt|format|lint|check|docs|scan|sast|security|drift|cost`)
	// wrapperCall captures a task runner or a script, and its arguments.
	wrapperCall = regexp.MustCompile(`(?m)(?:^|[;&|])[ \t@]*(?:\w+=\S* +|(?:(?:ba)?sh|python3?|node|ruby|pwsh) +)*(make|\$\(MAKE\)|just|task|[\w./-]+\.(?:sh|py|m?js|rb|ps1)\b|[\w.-]+/[\w./-]+)((?: [^;&|#\n]*)?)`)
	// makeRule captures the targets, the prerequisites and the recipe.
	makeRule = regexp.MustCompile(`(?m)^([\w%][^:=\n]*):([^=#\n]*)(?:#.*)?((?:\n(?:[ \t].*|\r?$))*)`)
)

// runsApply reports whether a script has a command that applies Terraform, or that a variable can make an apply.
func runsApply(script string) bool {
	script = expression.ReplaceAllString(script, "$$X")
	return applyCommand.MatchString(script) || openCommand.MatchString(script)
}

// MayRunApply reports whether a task file or a pipeline in a directory may apply Terraform, itself or through what it calls.
func MayRunApply(repo fs.FS, dir, text string) bool {
	commands := commandLead.ReplaceAllString(text, "")
	f := &follower{repo: repo}
	return f.script(dir, commands) || dir != "." && f.script(".", commands) // a CI job starts in the top directory
}

// mayApply guesses from its name whether a pipeline in another repository applies Terraform.
func mayApply(name string) bool {
	name, _, _ = strings.Cut(name, "@")
	base := path.Base(name)
	return applyWord.MatchString(base) || engineWord.MatchString(name) && !checkWord.MatchString(base)
}

// maxFollowed bounds the scripts and make targets that are read for one job.
const maxFollowed = 50

// follower looks for an apply in the scripts, make targets and local actions that one job calls.
type follower struct {
	repo fs.FS
	seen []string
}

// first marks a script, target or action as seen. It returns false if it was seen before, or maxFollowed is reached.
func (f *follower) first(what string) bool {
	if len(f.seen) == maxFollowed || slices.Contains(f.seen, what) {
		return false
	}
	f.seen = append(f.seen, what)
	return true
}

func (f *follower) job(job *project.Node) bool {
	if uses := looseyaml.Text(job.Get("uses")); uses != "" && !strings.HasPrefix(uses, "./") {
		return mayApply(uses) || slices.Contains(looseyaml.Texts(job.Get("with")), "apply")
	}
	return slices.ContainsFunc(looseyaml.List(job.Get("steps")), f.step)
}

func (f *follower) step(step *project.Node) bool {
	uses := looseyaml.Text(step.Get("uses"))
	if applyAction.MatchString(uses) || f.script(looseyaml.Text(step.Get("working-directory")), looseyaml.Text(step.Get("run"))) {
		return true
	}
	if strings.HasPrefix(uses, "./") && f.first(uses) {
		for _, name := range []string{"action.yml", "action.yaml"} {
			if action, _, err := parse(f.repo, path.Join(uses, name)); err == nil && f.job(action.Get("runs")) {
				return true
			}
		}
	}
	return engineWord.MatchString(uses) && slices.ContainsFunc(looseyaml.Texts(step.Get("with")), func(input string) bool {
		return applyCommand.MatchString("terraform "+input) || strings.Contains(input, "'apply'")
	})
}

func (f *follower) script(dir, text string) bool {
	text = continuation.ReplaceAllString(text, " ")
	return runsApply(text) || slices.ContainsFunc(wrapperCall.FindAllStringSubmatch(text, -1), func(call []string) bool {
		return f.wrapper(dir, call[1], call[2])
	})
}

func (f *follower) wrapper(dir, program, args string) bool {
	switch file := path.Join(dir, program); {
	case applyWord.MatchString(args):
		return true
	case program == "make", program == "$(MAKE)":
		return f.targets(dir, strings.Fields(args))
	case checkWord.MatchString(args), !f.first(file): // a script called with "check" likely does not apply
		return false
	default:
		text, err := fs.ReadFile(f.repo, file)
		if err != nil { // it may be installed or generated
			return path.Ext(file) != "" && mayApply(path.Base(file))
		}
		return f.script(dir, string(text))
	}
}

// targets follows the arguments of make.
func (f *follower) targets(dir string, args []string) bool {
	if i := slices.Index(args, "-C"); i >= 0 && i+1 < len(args) {
		dir = path.Join(dir, args[i+1])
	}
	if len(args) == 0 || !f.first(dir+": "+strings.Join(args, " ")) {
		return false
	}
	text, _ := fs.ReadFile(f.repo, path.Join(dir, "Makefile"))
	return slices.ContainsFunc(makeRule.FindAllStringSubmatch(string(text), -1), func(rule []string) bool {
		asked := slices.ContainsFunc(strings.Fields(rule[1]), func(target string) bool { return slices.Contains(args, target) })
		return asked && (f.script(dir, rule[3]) || f.targets(dir, strings.Fields(rule[2])))
	})
}
