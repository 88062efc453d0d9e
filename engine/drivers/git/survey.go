package git

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Survey describes a person's checkout, which may have no commit and no remote yet.
type Survey struct {
	// Files are tracked, or untracked and not ignored. They are sorted.
	Files []string
	// Remote is the address of origin, or of the only remote. It may hold a password.
	Remote string
	// Branch is the default branch. It is empty if that is not known.
	Branch string
	// BranchGuessed says that Branch is merely the one checked out.
	BranchGuessed bool
	// Branches are the local branches and the fetched ones of that remote. They are sorted.
	Branches []string
}

// SurveyOf reads the checkout at dir. It changes nothing and contacts no remote.
func SurveyOf(ctx context.Context, dir string, environ []string) (Survey, error) {
	run := func(args ...string) (string, error) {
		cmd := exec.CommandContext(ctx, "git", args...)
		cmd.Dir, cmd.Env = dir, environ
		out, err := cmd.Output()
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			err = errors.New(strings.TrimSpace(string(exit.Stderr)))
		}
		return strings.TrimSuffix(string(out), "\n"), err
	}
	ask := func(args ...string) string { // git fails when there is no answer
		out, _ := run(args...)
		return out
	}
	listed, err := run("ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return Survey{}, fmt.Errorf("listing the files of the checkout: %w", err)
	}
	split := func(s string) []string { return strings.FieldsFunc(s, func(r rune) bool { return r == 0 }) }
	deleted := split(ask("ls-files", "-z", "--deleted"))
	slices.Sort(deleted)
	s := Survey{Files: slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(split(listed)))), func(file string) bool {
		_, gone := slices.BinarySearch(deleted, file)
		return gone
	})}
	remote := "origin"
	if names := strings.Fields(ask("remote")); len(names) == 1 {
		remote = names[0]
	}
	s.Remote = ask("config", "--get", "remote."+remote+".url")
	remotes := "refs/remotes/" + remote + "/"
	for ref := range strings.FieldsSeq(ask("for-each-ref", "--format=%(refname)", "refs/heads/", remotes)) {
		if ref != remotes+"HEAD" {
			s.Branches = append(s.Branches, strings.TrimPrefix(strings.TrimPrefix(ref, remotes), "refs/heads/"))
		}
	}
	s.Branches = slices.Compact(slices.Sorted(slices.Values(s.Branches)))
	s.Branch = strings.TrimPrefix(ask("symbolic-ref", "-q", remotes+"HEAD"), remotes)
	if s.Branch != "" {
		return s, nil
	}
	current := strings.TrimPrefix(ask("symbolic-ref", "-q", "HEAD"), "refs/heads/")
	for _, prefix := range []string{remotes, "refs/heads/"} {
		for _, name := range []string{"main", "master", "trunk"} {
			if prefix+name == "refs/heads/"+current || ask("rev-parse", "-q", "--verify", prefix+name) != "" {
				s.Branch = name
				return s, nil
			}
		}
	}
	s.Branch, s.BranchGuessed = current, true
	return s, nil
}
