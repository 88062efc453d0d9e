package credentials

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/snippet"
)

// EntryOf returns what identifies an entry. It has no secret.
func EntryOf(e config.Credentials) snippet.Entry {
	return snippet.Entry{Repository: e.Repository, Env: e.Env, Name: e.Name, Roots: e.Roots, Owners: e.Owners}
}

// FromSetup reports whether the setup page stored an entry. An entry in the settings file would replace both its plan
// and its apply credentials.
func FromSetup(c *config.Config, e config.Credentials) bool {
	return e.Name == "" && slices.ContainsFunc(c.StoredKeys(), func(key string) bool {
		name, isEntry := strings.CutPrefix(key, "credentials of ")
		name, inEnv := strings.CutSuffix(name, " in "+e.Env)
		// With several forges, the entry's repository starts with its host, but the stored key's does not.
		_, withoutHost, _ := strings.Cut(e.Repository, "/")
		return isEntry && inEnv && (name == e.Repository || name == withoutHost)
	})
}

// AWSSettings returns an output for the Terraform of AWSTrust: the entry with the ARNs of its roles.
func AWSSettings(file snippet.Server, e snippet.Entry) string {
	if file != "" {
		file = snippet.Server(path.Base(string(file))) // the Terraform may be committed
	}
	// The placeholder is safe, because no name in the entry has a NUL.
	role := func(phase string) snippet.Field { return snippet.Set(phase+".awsRole", snippet.Text("\x00"+phase)) }
	block := escapeHCL(file.Credentials(e.With(role("plan"), role("apply"))).YAML())
	block = strings.NewReplacer(`"\u0000plan"`, `${aws_iam_role.chant["plan"].arn}`, `"\u0000apply"`, `${aws_iam_role.chant["apply"].arn}`).Replace(block)
	advice := escapeHCL("# Add this to " + strings.Join(strings.Fields(file.Name()), " ") + ", and restart the server.")
	return "\noutput \"settings\" {\n  value = var.first_account != null ? null : <<YAML\n" + advice + "\n" + block + "\nYAML\n}\n"
}

func escapeHCL(s string) string { return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(s) }
