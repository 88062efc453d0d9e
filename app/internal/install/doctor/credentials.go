package doctor

import (
	"slices"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

func isUnset(s config.CredentialsSet) bool {
	return s.File == "" && len(s.Command)+len(s.Env) == 0 && !s.HasRole()
}

// lacking adds the fix to a finding about a credentials entry that has no plan or apply credentials. addCredentials later
// joins these entries into one block of settings.
func (r *repository) lacking(f finding, env project.Env, name string) finding {
	entry := config.Credentials{Repository: r.name, Env: env.Name}
	entries := r.Config.EntriesOf(r.listed, env.Name)
	at := slices.IndexFunc(entries, func(e config.Credentials) bool { return e.Name == name })
	if at >= 0 {
		entry = entries[at]
	}
	var phases []string
	if isUnset(entry.Plan) {
		phases = append(phases, "plan")
	}
	if isUnset(entry.Apply) {
		phases = append(phases, "apply")
	}
	switch {
	case credentials.FromSetup(r.Config, entry):
		return f.fixBy("enter them through `chant setup`")
	case len(phases) == 0:
		return f.fixBy("put variables in the file or command that its entry in %s names; see docs/guides/credentials.md", r.file.Name())
	case at >= 0:
		f = f.fixBy("complete its entry in %s from the credentials block below; see docs/guides/credentials.md", r.file.Name())
	default:
		f = f.fixBy("enter them through `chant setup`, or add the credentials block below to %s; see docs/guides/credentials.md", r.file.Name())
	}
	f.entry = new(r.file.FromFiles(credentials.EntryOf(entry), phases...))
	return f
}

// addCredentials appends one block with all missing credentials entries to the last fix that asks for such an entry.
func (r *Report) addCredentials(file snippet.Server) {
	var entries []snippet.Value
	var last *Result
	for i, c := range r.Checks {
		if c.entry != nil {
			entries = append(entries, *c.entry)
			last = &r.Checks[i]
		}
	}
	if last != nil {
		last.addBlock(file.Credentials(entries...))
	}
}
