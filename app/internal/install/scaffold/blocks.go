package scaffold

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/snippet"
)

// CredentialsWarning is the code of the warning that CredentialsBlock fixes.
const CredentialsWarning = "credentials"

var remotePath = regexp.MustCompile(`^(?:\w+://[^/]+/|[^/]+:)((?:[\w.-]+/)+[\w.-]+?)(?:\.git)?/?$`)

// CredentialsBlock has an entry for each environment that needs one. A checkout does not show the server's file.
func (r *Result) CredentialsBlock() snippet.Block {
	var envs []string
	for env := range r.Credentials {
		envs = append(envs, cmp.Or(env, "prod")) // a server's defaultEnv, if none is declared
	}
	return snippet.Server("").NewCredentials(r.Repository, sortedSet(envs))
}

// SwitchBlock turns on the applies of the environments that only plan.
func (r *Result) SwitchBlock() snippet.Block {
	var names []string
	for _, env := range r.Envs {
		if !env.ApplyOnMerge {
			names = append(names, env.Name)
		}
	}
	return snippet.In(r.WorkspaceFile, r.green, snippet.EachEnv(names, snippet.On("applyOnMerge"), snippet.On("blockMerge")))
}

// ApproversBlock limits who may approve in environments.
func (r *Result) ApproversBlock(envs ...string) snippet.Block {
	who := r.Forge + ":LOGIN"
	if r.Forge != "github" && r.Forge != "gitlab" || r.host != "" && r.host != r.Forge+".com" {
		who = cmp.Or(r.Forge, "forgejo") + "@" + cmp.Or(r.host, "forge.example.com") + ":LOGIN"
	}
	var entries []snippet.Value
	for _, name := range envs {
		var after []string // repeat "after", so that pasting this list keeps the order of environments
		if i := slices.IndexFunc(r.Envs, func(env Env) bool { return env.Name == name }); i >= 0 {
			after = r.Envs[i].After
		}
		entries = append(entries, snippet.Env(name, snippet.Set("after", nameOrList(after)), snippet.Set("approvers", snippet.Texts(who))))
	}
	return snippet.In(r.WorkspaceFile, snippet.Envs(entries...))
}

func nameOrList(names []string) snippet.Value {
	if len(names) == 1 {
		return snippet.Text(names[0])
	}
	return snippet.Texts(names...)
}

func (ci *ciReader) unreadCI() string {
	const message = "These CI files were not read. To require a check that every push reports, remove any greenOnMerge, and "
	return message + snippet.In(ci.existing.workspaceFile, snippet.Green(ci.result.Branch)).Add()
}
