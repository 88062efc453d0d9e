package scaffold

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

// workflowStage follows the steps of one stage of a workflow for one project.
type workflowStage struct {
	*importer

	root     *Root
	name     string
	what     string
	env      shellVars // variables from the env steps so far
	selected string    // the workspace of the last `workspace select`
	planned  string    // the workspace of the plan; empty before it
	branches bool      // the current script has had a condition or a loop
	unsure   bool      // something that cannot be followed may have changed the plan
	missing  []string  // variables and flags that Terraform got and the root lacks

	runs        []runStep
	initialised bool
}

var (
	engineProgram = regexp.MustCompile(`^(terraform|tofu|terragrunt)([\d.]*|\$\w+)$`)
	// inertProgram neither selects a workspace nor passes values to Terraform.
	inertProgram = regexp.MustCompile(`^(echo|printf|rm|ls|pwd|mkdir|set|true|exit|fi|done|esac|grep|jq|tee|tflint|tfsec|tfmask|checkov|trivy|conftest|infracost)$`)
	shellBranch  = regexp.MustCompile(`^(if|case|for|while|until|test|\[\[?)$`)
	shellPrefix  = regexp.MustCompile(`^(if|then|elif|else|do|!|export|env|exec|time)$`)
	enginePath   = regexp.MustCompile(`^(TERRAGRUNT_TFPATH|TG_TF_PATH)$`)
	importedVar  = regexp.MustCompile(`^TF_(WORKSPACE|CLI_ARGS(_init|_plan|_apply)?|IN_AUTOMATION|INPUT)$`)
	providerVar  = regexp.MustCompile(`^(TF_VAR|TF_HTTP|TF_CLOUD|TF_ENCRYPTION|AWS|ARM|GOOGLE|KUBE|VAULT|CONSUL|PG)`)
)

// runVars returns the variables of a custom command. Built-in steps get fewer.
func (s *workflowStage) runVars() shellVars {
	vars := shellVars{"PROJECT_NAME": s.root.project.name, "REPO_REL_DIR": s.root.Dir, "BASE_BRANCH_NAME": s.result.Branch}
	maps.Copy(vars, s.env)
	return vars
}

func (s *workflowStage) step(name string, n *project.Node) {
	text := func(field string) string { return looseyaml.Text(n.Get(field)) }
	s.branches = false
	switch name {
	case "run":
		s.runStep(n)
	case "env":
		value := text("value")
		if value == "" && text("command") != "" {
			value = s.runVars().output(text("command"))
		}
		s.set(s.env, text("name"), value)
	case "multienv":
		s.unsure = s.unsure || s.planned == ""
		s.result.lose(s.what+": multienv", "set variables in the environment's credentials")
	case "policy_check":
		s.policies.policyStep(s.what, n)
	default:
		s.builtIn(name, strings.Join(looseyaml.Texts(n.Get("extra_args")), " "))
	}
}

func (s *workflowStage) builtIn(name, extra string) {
	args := s.env.arguments(slices.Concat(shellCommands(extra)...))
	if s.digger {
		s.selected = cmp.Or(s.root.Workspace, "default")
		// Digger's manual does not say whether Terragrunt gets the workspace.
		s.unsure = s.unsure || s.selected != "default" && s.layout.dirs[s.root.Dir].Unit != nil
	} else if name == "plan" { // only this step selects the workspace and passes its var file
		s.selected = cmp.Or(s.root.Workspace, "default")
		if file := "env/" + s.selected + ".tfvars"; s.checkout.has(path.Join(s.root.Dir, file)) {
			args = append(args, "-var-file="+file)
		}
	}
	s.terraform(name, "extra_args", args, s.env)
}

func (s *workflowStage) set(vars shellVars, name, value string) {
	if vars[name] = value; s.branches {
		vars[name] = unknown
	}
	switch {
	case importedVar.MatchString(name), s.isStepVar(name, vars[name]):
	case enginePath.MatchString(name) && engineProgram.MatchString(path.Base(value)):
		s.useBinary(path.Base(value))
	default:
		s.result.lose(s.what+": env "+name, "Terraform does not get it; if it needs it, set it in the environment's credentials")
		if providerVar.MatchString(name) || s.layout.dirs[s.root.Dir].Unit != nil { // a unit can read any variable
			s.missing = append(s.missing, name)
		}
	}
}

func (s *workflowStage) useBinary(program string) {
	if strings.HasPrefix(program, "tofu") {
		s.root.Binary = "tofu"
	}
}

// run follows a script and returns its programs. Its variables end with it.
func (s *workflowStage) run(script string, vars shellVars) (programs []string) {
	for _, words := range shellCommands(script) {
		own, start := maps.Clone(vars), words[0]
		for ; len(words) > 0; words = words[1:] {
			s.branches = s.branches || shellBranch.MatchString(words[0])
			if m := assignment.FindStringSubmatch(words[0]); m != nil {
				s.set(own, m[1], own.expand(m[2]))
			} else if !shellPrefix.MatchString(words[0]) {
				break
			}
		}
		if len(words) == 0 {
			vars = own
			s.unsure = s.unsure || strings.HasPrefix(start, "TF_") // the variable may not be exported
			continue
		}
		programs = append(programs, words[0])
		s.command(path.Base(vars.expand(words[0])), vars.arguments(words[1:]), own)
		if slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "<<") }) {
			s.unsure = s.unsure || s.planned == ""
			s.importFlags("", strings.Fields(vars.expand(script)))
			break // the lines of a here-document are not commands
		}
	}
	return programs
}

func (s *workflowStage) command(program string, args []string, vars shellVars) {
	line := strings.Join(args, " ")
	verbs := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") || arg == "run" })
	switch {
	case engineProgram.MatchString(program) && len(verbs) > 0:
		if slices.Contains(verbs, "plan") {
			s.useBinary(program)
		}
		s.unsure = s.unsure || s.planned == "" && (s.branches || otherDir.MatchString(line))
		if len(verbs) > 2 && verbs[0] == "workspace" && (verbs[1] == "select" || verbs[1] == "new") {
			s.selected = verbs[2]
		} else if i := slices.IndexFunc(verbs, engineVerb.MatchString); i >= 0 && verbs[0] != "show" {
			s.terraform(verbs[i], "", args, vars)
		}
	case s.planned != "", engineProgram.MatchString(program), inertProgram.MatchString(program) && !strings.Contains(line, ".tf"):
	default: // it may be a wrapper, or write a file that Terraform reads
		s.unsure = true
		if !inertProgram.MatchString(program) {
			s.importFlags("", strings.Fields(line))
			s.importVars(vars)
		}
	}
}

var (
	engineVerb = regexp.MustCompile(`^(init|plan|apply)$`)
	otherDir   = regexp.MustCompile(`-chdir|-working-dir|--all\b|run-all`)
)

// terraform follows one Terraform command. source is as for importFlags.
func (s *workflowStage) terraform(verb, source string, args []string, vars shellVars) {
	s.initialised = true
	if s.planned != "" {
		s.unsure = s.unsure || verb == "plan"
		return
	}
	for _, name := range []string{"TF_CLI_ARGS", "TF_CLI_ARGS_" + verb} {
		s.importFlags("env "+name, shellVars{}.arguments(slices.Concat(shellCommands(vars[name])...)))
	}
	if s.importFlags(source, args); verb == "plan" {
		s.planned = cmp.Or(vars["TF_WORKSPACE"], s.selected, "default")
		s.unsure = s.unsure || s.digger && source == "" && s.planned != "default" // Digger's init may not have selected it
		s.importVars(vars)
	}
}
