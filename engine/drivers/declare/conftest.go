package declare

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

type readFunc = func(path string) ([]byte, bool, error)

// settingsFormats are the extensions of conftest's settings file, in the order in which it tries them.
var settingsFormats = []string{"json", "toml", "yaml", "yml", "properties", "props", "prop", "hcl", "tfvars", "dotenv", "env", "ini"}

// conftestSettings has the values of conftest's flags, by long name.
type conftestSettings map[string][]string

func (s conftestSettings) on(name string) bool {
	on, _ := strconv.ParseBool(s.last(name))
	return on
}

func (s conftestSettings) last(name string) string {
	if values := s[name]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// loadConftest finds what each conftest policy reads besides the paths that it lists. A fault in its
// settings breaks only that policy, so that a pull request can repair it.
func loadConftest(rules []project.Rule, read readFunc) error {
	var declared []string
	for _, r := range rules {
		declared = append(declared, r.Check.Policy...)
	}
	for i := range rules {
		c := &rules[i].Check
		if len(c.Policy) == 0 {
			continue
		}
		flags := conftestFlags(c.Args)
		file, settings, err := readConftestSettings(flags.last("config-file"), read)
		if file != "" {
			c.Conftest.Reads = []string{file}
		}
		if problems, unusable := errors.AsType[project.Problems](err); unusable {
			c.Conftest.Problem = problems.Error()
		} else if err != nil {
			return err
		} else if err := resolveConftest(c, flags, settings, declared); err != nil {
			c.Conftest.Problem = err.Error()
		}
	}
	return nil
}

// conftestFlags reads the arguments of conftest test.
func conftestFlags(args []string) conftestSettings {
	short := map[byte]string{'c': "config-file", 'd': "data", 'p': "policy", 'u': "update", 'n': "namespace", 'o': "output"}
	withValue := []string{"config-file", "data", "policy", "update", "namespace", "output", "capabilities", "proto-file-dirs", "rego-version", "parser", "ignore"}
	flags := conftestSettings{}
	for i := 0; i < len(args); i++ {
		name, value, given := strings.Cut(strings.TrimPrefix(args[i], "--"), "=")
		if arg := args[i]; len(arg) > 1 && arg[0] == '-' && arg[1] != '-' {
			name, value, given = short[arg[1]], strings.TrimPrefix(arg[2:], "="), len(arg) > 2
		}
		switch {
		case given:
		case !slices.Contains(withValue, name):
			value = "true"
		case i+1 < len(args):
			i++
			value = args[i]
		}
		flags[name] = append(flags[name], strings.Split(value, ",")...)
	}
	return flags
}

// readConftestSettings reads the named file, or else the one that conftest finds at the top of the repository.
func readConftestSettings(named string, read readFunc) (file string, _ conftestSettings, _ error) {
	fail := func(file, message, next string) error {
		return project.Problems{{Code: project.CodeInvalid, File: file, Message: message, Next: next}}
	}
	candidates := []string{path.Clean(named)}
	if named == "" {
		candidates = nil
		for _, format := range settingsFormats {
			candidates = append(candidates, "conftest."+format)
		}
	} else if path.IsAbs(named) || leavesRepository(named) {
		return "", nil, fail(named, "is outside the repository", "commit it, and name it from the top of the repository")
	}
	for _, file := range candidates {
		text, found, err := read(file)
		if errors.As(err, new(*git.UnfitError)) {
			err = fail(file, "is not a regular file", "replace it with a file")
		}
		if err != nil {
			return file, nil, err
		}
		if !found {
			continue
		}
		settings, err := decodeConftestSettings(path.Ext(file), text)
		if err != nil {
			return file, nil, fail(file, err.Error(), "correct it, as TOML, YAML or JSON")
		}
		return file, settings, nil
	}
	if named != "" {
		return candidates[0], nil, fail(named, "does not exist", `commit it, or correct the policy's "args"`)
	}
	return "", nil, nil
}

func decodeConftestSettings(ext string, text []byte) (conftestSettings, error) {
	decode := map[string]func([]byte, any) error{".toml": toml.Unmarshal, ".json": json.Unmarshal, ".yaml": decodeYAML, ".yml": decodeYAML}[ext]
	if decode == nil {
		return nil, errors.New("this format is not supported")
	}
	if len(text) > maxBytes {
		return nil, fmt.Errorf("is larger than the limit of %d MiB", maxBytes>>20)
	}
	var fields map[string]any
	if err := decode(text, &fields); err != nil {
		return nil, err
	}
	settings := conftestSettings{}
	for name, value := range fields {
		switch name = strings.ToLower(name); value := value.(type) {
		case nil:
		case []any:
			for _, item := range value {
				settings[name] = append(settings[name], fmt.Sprint(item))
			}
		default:
			settings[name] = strings.FieldsFunc(fmt.Sprint(value), func(r rune) bool { return r == ',' })
		}
	}
	return settings, nil
}

func decodeYAML(text []byte, into any) error {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return err
	}
	if err := new(Expansion).Add(&doc); err != nil {
		return err
	}
	return doc.Decode(into)
}

// resolveConftest completes c.Conftest. declared has the paths of all policies.
func resolveConftest(c *project.Check, flags, settings conftestSettings, declared []string) error {
	merged := conftestSettings{}
	from := func(name string) string {
		if flags[name] != nil {
			return "--" + name + ` in "args"`
		}
		return c.Conftest.Reads[0] + ": " + name
	}
	maps.Copy(merged, settings)
	maps.Copy(merged, flags)
	if merged.last("update") != "" {
		return fmt.Errorf("%s downloads policies that nobody has approved; remove it, and commit them or add them as a submodule", from("update"))
	}
	// Skip a path that another policy declares, so that only that policy's owners and selectors apply to it.
	unclaimed := slices.DeleteFunc(slices.Clone(settings["policy"]), func(p string) bool { return overlapsAny(p, declared) })
	merged["policy"] = slices.Concat(flags["policy"], unclaimed)
	for _, name := range []string{"policy", "data", "capabilities", "proto-file-dirs"} {
		for _, p := range merged[name] {
			if _, below, prefixed := strings.Cut(p, ":"); prefixed && name == "data" {
				p = below
			}
			switch top := path.Clean(p) == "."; {
			case p == "", path.IsAbs(p):
			case leavesRepository(p), top && flags[name] == nil:
				return fmt.Errorf("%s: %q is not allowed; name a file or a directory below the top of the repository", from(name), p)
			case !top:
				c.Conftest.Reads = append(c.Conftest.Reads, path.Clean(p))
			}
		}
	}
	c.Conftest.FailOnWarn, c.Conftest.HasRegoVersion = merged.on("fail-on-warn"), merged.last("rego-version") != ""
	c.Conftest.Args = append(withFlag("policy", unclaimed), dataArgs(c, flags, merged)...)
	for _, name := range []string{"quiet", "suppress-exceptions"} { // these would hide the results that pass
		if merged.on(name) {
			c.Conftest.Args = append(c.Conftest.Args, "--"+name+"=false")
		}
	}
	return nil
}

// dataArgs loads the policy's files as data. conftest skips those that are neither JSON nor YAML, and fails
// if it loads one twice.
func dataArgs(c *project.Check, flags, merged conftestSettings) []string {
	loaded := slices.Concat(merged["capabilities"], merged["config-file"])
	for _, p := range merged["data"] {
		loaded = append(loaded, p[strings.Index(p, ":")+1:])
	}
	var data []string
	for _, p := range c.Files { // sorted, so a directory precedes its files
		if !overlapsAny(p, loaded) && !strings.HasPrefix(p, "conftest.") {
			data, loaded = append(data, p), append(loaded, p)
		}
	}
	if len(data) > 0 && flags["data"] == nil { // --data replaces the setting, so repeat its paths
		data = slices.Concat(merged["data"], data)
	}
	return withFlag("data", data)
}

func withFlag(name string, values []string) (args []string) {
	for _, value := range values {
		args = append(args, "--"+name+"="+value)
	}
	return args
}

func leavesRepository(p string) bool { return strings.HasPrefix(path.Clean(p)+"/", "../") }

// overlapsAny reports whether a path is, contains or lies in one of some others.
func overlapsAny(p string, others []string) bool {
	within := func(inner, outer string) bool {
		return path.Clean(outer) == "." || strings.HasPrefix(path.Clean(inner)+"/", path.Clean(outer)+"/")
	}
	return slices.ContainsFunc(others, func(other string) bool { return other != "" && (within(p, other) || within(other, p)) })
}
