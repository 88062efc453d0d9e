package scaffold

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Need says what an environment's credentials are for.
type Need struct {
	// None reports that nothing in the environment talks to a service.
	None bool `json:"none,omitempty"`
	// For lists the providers and backends that are known to need some.
	For []string `json:"for,omitempty"`
	// Guessed lists the environment's directories, if none of them was placed in it by its name.
	Guessed []string `json:"guessed,omitempty"`
}

// needsCredentials lists the providers and the backend of a root that talk to a service.
func (r *Root) needsCredentials() []string {
	offline := strings.Fields("terraform null random local tls time archive external http template cloudinit")
	names := slices.DeleteFunc(slices.Clone(r.outline.Providers), func(name string) bool { return slices.Contains(offline, name) })
	if backend := r.outline.State.Backend(); backend != "" && backend != "local" {
		names = append(names, backend+" backend")
	}
	return names
}

// needsNothing reports whether a root certainly needs no credentials. It is false if the scan cannot see all that it
// runs.
func (r *Root) needsNothing() bool {
	hidden := r.Terragrunt || r.Hooks.Any() || r.outline.CallsRemote
	return !hidden && len(r.outline.Unset) == 0 && len(r.needsCredentials()) == 0
}

// warnAboutCredentials covers the environments of the new roots and manifests.
func (res *findings) warnAboutCredentials() {
	providers := map[string][]string{}
	for _, r := range res.added() {
		providers[r.Env] = append(providers[r.Env], r.needsCredentials()...)
	}
	for _, m := range res.Manifests {
		providers[m.Env] = []string{"Kubernetes"}
	}
	res.Credentials = map[string][]string{}
	for _, env := range slices.Sorted(maps.Keys(providers)) {
		if names := sortedSet(providers[env]); len(names) > 0 {
			res.Credentials[env] = names
			res.warn(CredentialsWarning, "These environments need plan and apply credentials on the server.", strings.TrimSpace(env+" ("+strings.Join(names, ", ")+")"))
		}
	}
}

// describeNeeds covers every environment of the resulting declaration.
func (res *findings) describeNeeds(w *project.Workspace) {
	if !w.Declaration.HasEnvs() {
		return
	}
	offline := map[string]bool{}
	for _, r := range res.Roots {
		offline[r.Name] = r.needsNothing()
	}
	res.Needs = map[string]Need{}
	for _, env := range w.Declaration.Bot.Envs {
		need := res.needOf(env.Name)
		need.None = !slices.ContainsFunc(w.Projects, func(p project.Project) bool {
			return slices.ContainsFunc(p.Components, func(c *project.Component) bool { return env.Deploys(c) && (p.Dir != "." || !onlyApplies(c, offline)) })
		})
		res.Needs[env.Name] = need
	}
}

func onlyApplies(c *project.Component, roots map[string]bool) bool {
	for _, step := range c.Steps() {
		if !roots[step.RootOf()] {
			return false
		}
	}
	return true
}

func (res *findings) needOf(env string) Need {
	var services, dirs []string
	certain := false
	for _, r := range res.Roots {
		if r.Env == env {
			services = append(services, r.needsCredentials()...)
			dirs = append(dirs, r.Dir)
			certain = certain || r.Declared || !slices.Contains(r.Guess, "env")
		}
	}
	for _, m := range res.Manifests {
		if m.Env == env {
			services = append(services, "Kubernetes, through the variable KUBECONFIG")
			dirs = append(dirs, m.Dir)
			certain = certain || !m.guessed
		}
	}
	if certain {
		dirs = nil
	}
	return Need{For: sortedSet(services), Guessed: sortedSet(dirs)}
}
