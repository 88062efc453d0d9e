package scaffold

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/util/settings"
)

// CredentialsWarning is the code of the warning that CredentialsBlock fixes.
const CredentialsWarning = "credentials"

var remotePath = regexp.MustCompile(`^(?:\w+://[^/]+/|[^/]+:)((?:[\w.-]+/)+[\w.-]+?)(?:\.git)?/?$`)

func (s *scanner) repository() string {
	if m := remotePath.FindStringSubmatch(s.Survey.Remote); m != nil {
		return m[1]
	}
	return "OWNER/NAME"
}

// webHost has a port only if the remote is a web address.
func (s *scanner) webHost() string {
	if u, err := url.Parse(s.Survey.Remote); err == nil && strings.HasPrefix(u.Scheme, "http") {
		return strings.ToLower(u.Host)
	}
	if host, _ := s.remote(); strings.Contains(host, ".") { // otherwise an alias of SSH
		return host
	}
	return ""
}

// CredentialsBlock has an entry for each environment that needs one. A checkout does not show the server's file.
func (r *Result) CredentialsBlock() settings.Block {
	var envs []string
	for env := range r.Credentials {
		envs = append(envs, cmp.Or(env, "prod")) // a server's defaultEnv, if none is declared
	}
	return settings.Server("").NewCredentials(r.Repository, sortedSet(envs))
}

// SwitchBlock turns on the applies of the environments that only plan.
func (r *Result) SwitchBlock() settings.Block {
	var names []string
	for _, env := range r.Envs {
		if !env.ApplyOnMerge {
			names = append(names, env.Name)
		}
	}
	return settings.In(r.WorkspaceFile, r.green, settings.EachEnv(names, settings.On("applyOnMerge"), settings.On("blockMerge")))
}

// ApproversBlock limits who may approve in environments.
func (r *Result) ApproversBlock(envs ...string) settings.Block {
	who := r.Forge + ":LOGIN"
	if r.Forge != "github" && r.Forge != "gitlab" || r.host != "" && r.host != r.Forge+".com" {
		who = cmp.Or(r.Forge, "forgejo") + "@" + cmp.Or(r.host, "forge.example.com") + ":LOGIN"
	}
	var entries []settings.Value
	for _, name := range envs {
		var after []string // someone who replaces the list with this one must not lose the order
		if i := slices.IndexFunc(r.Envs, func(env Env) bool { return env.Name == name }); i >= 0 {
			after = r.Envs[i].After
		}
		entries = append(entries, settings.Env(name, settings.Set("after", nameOrList(after)), settings.Set("approvers", settings.Texts(who))))
	}
	return settings.In(r.WorkspaceFile, settings.Envs(entries...))
}

func nameOrList(names []string) settings.Value {
	if len(names) == 1 {
		return settings.Text(names[0])
	}
	return settings.Texts(names...)
}

// warnAboutEntry is for a fix in the entry or rule of a root, whose value only a person knows. Its message has FILE for their file.
func (s *scanner) warnAboutEntry(code, message string, about ...string) {
	s.warn(code, strings.ReplaceAll(message, "FILE", s.existing.configFile), about...)
}

func (s *scanner) unreadCI() string {
	const message = "These CI files were not read. To require a check that every push reports, remove any greenOnMerge, and "
	return message + settings.In(s.existing.workspaceFile, settings.Green(s.result.Branch)).Add()
}
