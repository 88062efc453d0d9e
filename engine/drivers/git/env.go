package git

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// setting is a git configuration value. It is passed in the environment, so that it appears in no file or
// argument list.
type setting struct{ key, value string }

// safeSettings apply to every repository. Above all, they stop its hooks from running.
func safeSettings() []setting {
	return []setting{
		{"core.hooksPath", "/dev/null"},
		{"core.fsmonitor", "false"},
		{"core.bigFileThreshold", "64m"}, // git streams a larger file, and does not load it
		{"gc.autoDetach", "false"},
		// Keep each fetch as one pack, so that a concurrent reader never finds a commit without its tree.
		{"fetch.unpackLimit", "1"},
	}
}

// ownedSettings apply to owned clones. They allow only transports that cannot run a program, disable credential
// helpers, and abort a stalled transfer.
func ownedSettings() []setting {
	return []setting{
		{"protocol.allow", "never"},
		{"protocol.http.allow", "always"},
		{"protocol.https.allow", "always"},
		{"protocol.file.allow", "always"},
		{"protocol.ssh.allow", "always"},
		{"credential.helper", ""},
		{"core.attributesFile", "/dev/null"},
		{"http.lowSpeedLimit", "100"},
		{"http.lowSpeedTime", "60"},
		// Do not repack the large pack of the first fetch.
		{"gc.bigPackThreshold", "64m"},
	}
}

// ownedEnv returns the environment for an owned clone. It inherits only proxy and CA settings.
func ownedEnv(home string) []string {
	env := exec.BaseEnv(home, os.TempDir(),
		"GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0",
		"GIT_ASKPASS=", "SSH_ASKPASS=", "GIT_SSH_COMMAND=ssh -o BatchMode=yes")
	env = append(env, exec.NetworkEnv(environ())...)
	return withSettings(env, append(safeSettings(), ownedSettings()...))
}

// droppedVars would point git at another repository, as they do when a hook or an alias runs chant, or change
// the language of its messages.
func droppedVars() []string {
	return []string{
		"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX", "GIT_COMMON_DIR",
		"GIT_OBJECT_DIRECTORY", "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_NAMESPACE", "GIT_CONFIG", "LC_ALL", "LANGUAGE",
	}
}

// userEnv returns the user's environment with English messages, which this package parses. It disables prompts,
// because a child in its own process group cannot read the terminal.
func userEnv(environ []string) []string {
	dropped := droppedVars()
	env := slices.DeleteFunc(slices.Clone(environ), func(kv string) bool {
		name, _, _ := strings.Cut(kv, "=")
		return slices.Contains(dropped, name)
	})
	return withSettings(append(env, "LC_ALL=C.UTF-8", "GIT_TERMINAL_PROMPT=0"), safeSettings())
}

// withSettings adds to the settings that the environment holds already.
func withSettings(env []string, settings []setting) []string {
	const countVar = "GIT_CONFIG_COUNT="
	count := 0
	env = slices.DeleteFunc(slices.Clone(env), func(kv string) bool {
		text, found := strings.CutPrefix(kv, countVar)
		if found {
			count, _ = strconv.Atoi(text)
		}
		return found
	})
	for _, s := range settings {
		env = append(env,
			fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, s.key),
			fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, s.value))
		count++
	}
	return append(env, countVar+strconv.Itoa(count))
}

// environ returns this process's environment.
func environ() []string {
	return os.Environ() //nolint:forbidigo // git's own configuration is part of it
}

// minTokenLength prevents a short password from masking parts of git's own output.
const minTokenLength = 16

// remoteEnv returns the environment of a command that contacts the remote, and the secrets to mask in its
// output.
func (g *runner) remoteEnv(ctx context.Context, push bool) (env, secrets []string, err error) {
	if g.token != nil {
		return g.token.addTo(ctx, g.env, push)
	}
	if g.auth.Header == nil {
		return g.env, nil, nil
	}
	header, err := g.auth.Header(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("getting credentials for %s: %w", g.remoteURL(), err)
	}
	if header == "" {
		return g.env, nil, nil
	}
	// Scoped to the URL: another remote or a submodule never sees it.
	env = withSettings(g.env, []setting{{"http." + g.remoteURL() + ".extraHeader", header}})
	_, value, _ := strings.Cut(header, ":")
	secrets = []string{strings.TrimSpace(value)}
	if fields := strings.Fields(value); len(fields) > 1 {
		secrets = append(secrets, fields[len(fields)-1])
		if basic, err := base64.StdEncoding.DecodeString(fields[len(fields)-1]); err == nil {
			if _, password, _ := strings.Cut(string(basic), ":"); len(password) >= minTokenLength {
				secrets = append(secrets, password)
			}
		}
	}
	return env, secrets, nil
}
