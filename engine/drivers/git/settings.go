package git

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
)

// settings lists the configuration whose keys match a pattern, in order.
func (g *runner) settings(ctx context.Context, pattern string, flags ...string) ([]setting, error) {
	out, err := g.git(ctx, slices.Concat([]string{"config", "-z"}, flags, []string{"--get-regexp", pattern})...)
	if err != nil && !isExit(err, 1) { // 1 means no match
		return nil, err
	}
	var all []setting
	for line := range strings.SplitSeq(string(out), "\x00") {
		if key, value, ok := strings.Cut(line, "\n"); ok {
			all = append(all, setting{key, value})
		}
	}
	return all, nil
}

// readConfig reads the whole configuration, in order, and the file of the repository's own part.
func (g *runner) readConfig(ctx context.Context) (all []setting, file string, err error) {
	out, err := g.git(ctx, "config", "-z", "--list", "--show-scope", "--show-origin")
	for f := strings.Split(string(out), "\x00"); len(f) >= 3; f = f[3:] {
		if f[0] == "local" && file == "" {
			file = strings.TrimPrefix(f[1], "file:")
		}
		key, value, _ := strings.Cut(f[2], "\n")
		all = append(all, setting{key, value})
	}
	return all, file, err
}

// firstRemote returns the first name that git remote lists, or "".
func firstRemote(config []setting) (first string) {
	for _, s := range config {
		rest, ok := strings.CutPrefix(s.key, "remote.")
		end := strings.LastIndexByte(rest, '.')
		if !ok || end <= 0 || rest[0] == '/' {
			continue
		}
		if name := rest[:end]; first == "" || name < first {
			first = name
		}
	}
	return first
}

// hasSetting reports whether any key has the prefix and the suffix.
func hasSetting(all []setting, prefix, suffix string) bool {
	return slices.ContainsFunc(all, func(s setting) bool { return strings.HasPrefix(s.key, prefix) && strings.HasSuffix(s.key, suffix) })
}

// committedSettings reads a configuration file at the top of the exported repository.
func (x *export) committedSettings(ctx context.Context, name string) ([]setting, error) {
	name = path.Join(x.prefix, name)
	if !slices.ContainsFunc(x.files, func(e TreeEntry) bool { return e.Path == name }) {
		return nil, nil
	}
	reader := &runner{program: x.clone.cmd.program, dir: x.root.Name(), env: append(slices.Clip(x.clone.cmd.env), "GIT_DIR=/dev/null")}
	all, err := reader.settings(ctx, ".", "--no-includes", "--file=./"+name)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", name, err)
	}
	return all, nil
}

// valueOf returns the last value of a key, as git does.
func valueOf(all []setting, key string) string {
	for _, s := range slices.Backward(all) {
		if s.key == key {
			return s.value
		}
	}
	return ""
}
