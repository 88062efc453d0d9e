package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// advise prints the commands that the changes since base call for. base may be empty.
func advise(ctx context.Context, out io.Writer, l levels, base string) error {
	commit, err := startOfChanges(ctx, base)
	if err != nil {
		return err
	}
	changed, err := changedPaths(ctx, commit)
	if err != nil {
		return err
	}
	all, err := list(ctx, []string{"./..."})
	if err != nil {
		return err
	}
	commands := l.commandsFor(changed, all)
	fmt.Fprintf(out, "\nFiles changed since %.8s: %d. To compare with another commit, set BASE.\n", commit, len(changed))
	if len(commands) == 0 {
		fmt.Fprintln(out, "They call for no further tests.")
		return nil
	}
	fmt.Fprintf(out, "Before you submit them, also run:\n\n    %s\n", strings.Join(commands, "\n    "))
	return nil
}

// commandsFor returns the make commands that test the changed paths.
func (l levels) commandsFor(changed []string, all packages) (commands []string) {
	var need subject
	for _, file := range changed {
		s := l.callsFor(file)
		need.e2e = append(need.e2e, s.e2e...)
		need.moved = append(need.moved, s.moved...)
	}
	run, _ := l.inCI(all)
	commands = makeCommands("e2e", all.matching(need.e2e), run)
	if slices.Contains(need.e2e, everything) {
		commands = []string{"make e2e PKG=./..."}
	}
	commands = append(commands, makeCommands("e2e-moved", all.matching(need.moved), l.moved)...)
	if slices.ContainsFunc(changed, func(file string) bool { return within(file, l.approving) && !isTest(file) }) {
		commands = append(commands, "make histories")
	}
	return commands
}

// makeCommands returns a command for each package in which the target has tests.
func makeCommands(target string, some packages, run tests) (commands []string) {
	for _, p := range some {
		if len(run[p.name]) > 0 {
			commands = append(commands, "make "+target+" PKG="+strings.TrimSuffix("./"+p.name, "/."))
		}
	}
	return commands
}

// callsFor returns the packages whose integration tests cover a file.
func (l levels) callsFor(file string) subject {
	own := []string{packageOf(file)}
	if isTest(file) {
		// A changed helper or fixture can break a moved test, and CI would not notice.
		return subject{e2e: own, moved: own}
	}
	s, _ := l.subjectOf(file)
	if strings.HasSuffix(file, ".go") {
		s.e2e = slices.Concat(s.e2e, own)
	}
	return s
}

// subjectOf returns the entry of subjects with the longest path that is the file or contains it.
func (l levels) subjectOf(file string) (subject, bool) {
	for ; file != "."; file = path.Dir(file) {
		if s, found := l.subjects[file]; found {
			return s, true
		}
	}
	return subject{}, false
}

func isTest(file string) bool {
	return strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/") && !strings.HasPrefix(file, "charts/")
}

func packageOf(file string) string {
	dir, _, _ := strings.Cut(path.Dir(file)+"/", "/testdata/")
	return path.Clean(dir)
}

// startOfChanges returns the commit where HEAD left base, which is the main branch by default.
func startOfChanges(ctx context.Context, base string) (string, error) {
	if base == "" {
		base = defaultBase(ctx)
	}
	commit, err := git(ctx, "merge-base", "--end-of-options", base, "HEAD")
	if err != nil {
		return "", fmt.Errorf("cannot compare with %s; set BASE to the commit that your changes start from: %w", base, err)
	}
	return strings.TrimSpace(commit), nil
}

func defaultBase(ctx context.Context) string {
	for _, ref := range []string{"upstream/main", "origin/main"} {
		if _, err := git(ctx, "rev-parse", "--verify", ref); err == nil {
			return ref
		}
	}
	// Without a remote, commits on main itself count from where this checkout began.
	branch, _ := git(ctx, "branch", "--show-current")
	log, _ := git(ctx, "reflog", "show", "--format=%H", "main", "--")
	if tips := strings.Fields(log); strings.TrimSpace(branch) == "main" && len(tips) > 0 {
		return tips[len(tips)-1]
	}
	return "main"
}

// changedPaths includes uncommitted and untracked files, and both names of a renamed one.
func changedPaths(ctx context.Context, commit string) ([]string, error) {
	tracked, diffErr := git(ctx, "diff", "--name-only", "--no-renames", "-z", commit, "--")
	untracked, listErr := git(ctx, "ls-files", "--others", "--exclude-standard", "-z")
	return strings.FieldsFunc(tracked+untracked, func(r rune) bool { return r == 0 }), errors.Join(diffErr, listErr)
}

func git(ctx context.Context, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
