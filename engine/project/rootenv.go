package project

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	envVarName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	// controlsTools matches the environment variables that chant sets itself, or that make the tools run other code or
	// talk to another server.
	controlsTools = regexp.MustCompile(`(?i)^(PATH|HOME|TMPDIR|SHELL|BASH_ENV|GODEBUG|GOGC|GOMEMLIMIT|NETRC|CHECKPOINT_DISABLE|TERRAFORM_CONFIG|` +
		`(CHANT|LD|TF|TOFU|TG|TERRAGRUNT|GIT|SSH|SSL|XDG)_.*|.*_PROXY|.*_CA_(BUNDLE|CERTS))$`)
	// selectsIdentity matches the environment variables that hold credentials, or that choose which are used and where
	// they are sent.
	selectsIdentity = regexp.MustCompile(`(?i)(^|_)(SECRET|TOKEN|PASSWORD|PASSWD|PASSPHRASE|CREDENTIALS|(ACCESS|API|PRIVATE)_KEY)(_|$)|` +
		`^(AWS_(ROLE_ARN|CONFIG_FILE|.*PROFILE.*|ENDPOINT_URL.*|CONTAINER_.*)|ARM_(CLIENT|OIDC|USE)_.*|GOOGLE_.*(IMPERSONATE|ENDPOINT).*|VAULT_ADDR|KUBECONFIG|PG_CONN_STR)$`)
)

func badEnvVar(name string) string {
	switch {
	case !envVarName.MatchString(name):
		return "use letters, digits and underscores"
	case selectsIdentity.MatchString(name):
		return "it is a credential or redirects one; set it in the environment's credentials"
	case controlsTools.MatchString(name) && !strings.HasPrefix(name, "TF_VAR_"):
		return "it controls the programs that chant runs; remove it"
	}
	return ""
}

func (r *reader) envVars(o object) map[string]string {
	vars := r.settings(o, "envVars")
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if next := badEnvVar(name); next != "" {
			// Quote the name: unquoted, "MY_TOKEN:" would make redaction hide the next word as a secret.
			r.fail(o.line("envVars"), o.field("envVars"), next, "%q is not allowed", name)
		} else if strings.Contains(vars[name], "\x00") {
			r.fail(o.line("envVars"), o.field("envVars."+name), "remove it", "has a NUL character")
		}
	}
	return vars
}

// guessedState are the settings of a root that choose its state. They matter if the root lists them under "guess".
var guessedState = []string{"workspace", "backendFiles", "backendConfig", "envVars"}

func badGuess(field string) string {
	if known := append([]string{"env", "varFiles"}, guessedState...); !slices.Contains(known, field) {
		return "use one of " + strings.Join(known, ", ")
	}
	return ""
}

// StateGuesses returns the settings that choose the root's state and are not confirmed.
func (root Root) StateGuesses() []string {
	return slices.DeleteFunc(slices.Clone(root.Guess), func(field string) bool { return !slices.Contains(guessedState, field) })
}

// placeComponents gives each component the environment of its roots.
func (p *Project) placeComponents() {
	for i, c := range p.Components {
		for _, name := range c.Roots() {
			if env := p.Roots[name].Env; env != "" && p.Components[i].Env == "" {
				placed := *c
				placed.Env = env
				p.Components[i] = &placed
			}
		}
	}
}

func (p Project) undeclaredEnvs(declared []Env) []string {
	names := map[string]bool{}
	for _, root := range p.Roots {
		names[root.Env] = true
	}
	delete(names, "")
	for _, e := range declared {
		delete(names, e.Name)
	}
	return slices.Sorted(maps.Keys(names))[:min(len(names), maxEnvs)]
}

// EnvProblems refuses a root whose environment is not declared, or disagrees with another setting.
func (p Project) EnvProblems(d *Declaration) (ps Problems) {
	var envs []Env
	if d.HasEnvs() {
		envs = d.Bot.Envs
	}
	advice := sync.OnceValue(func() string { return d.newEnvs(p.undeclaredEnvs(envs)) })
	for _, c := range p.Components {
		if c.Env == "" {
			ps = append(ps, d.ambiguousEnv(c)...)
			continue
		}
		for _, name := range c.Roots() {
			root := p.Roots[name]
			problem := Problem{Code: CodeProjectInvalid, File: root.File, Line: root.Line, Field: root.Field() + ".env"}
			listing := slices.IndexFunc(envs, func(e Env) bool { return e.Name != c.Env && slices.Contains(e.Components, c.Name) })
			switch {
			case root.Env == "" || ps.Full():
				continue
			case !slices.ContainsFunc(envs, func(e Env) bool { return e.Name == root.Env }):
				problem.Message = fmt.Sprintf("root %s in %s has the environment %q, which is not declared", name, root.Dir, root.Env)
				problem.Next = "correct the name, list the path in terraform.exclude, run chant init, or " + advice()
			case root.Env != c.Env:
				problem.Message, problem.Next = fmt.Sprintf("component %s has roots of the environments %s and %s", c.Name, c.Env, root.Env), "give each its own component"
			case listing >= 0:
				problem.Message = fmt.Sprintf("root %s has the environment %s, and environment %s lists it too", name, root.Env, envs[listing].Name)
				problem.Next = `remove it from "components", or remove "env"`
			default:
				continue
			}
			ps = append(ps, problem)
		}
	}
	return ps
}

var undeclaredEnv = regexp.MustCompile(`has the environment "([^"]+)", which is not declared$`)

// UndeclaredEnvs returns the environments that EnvProblems found missing.
func (ps Problems) UndeclaredEnvs() (names []string) {
	for _, p := range ps {
		if m := undeclaredEnv.FindStringSubmatch(p.Message); m != nil && !slices.Contains(names, m[1]) {
			names = append(names, m[1])
		}
	}
	return names
}
