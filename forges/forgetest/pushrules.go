package forgetest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// PushRules restrict pushes made with git. As on GitLab, bots are not exempt.
type PushRules struct {
	// Protected is a prefix of the refs that nobody may push, and Message is what the hook prints.
	Protected, Message string
	// OwnCommits requires a branch's new tip to have the pusher's address as its committer.
	OwnCommits bool
	// Signed requires a branch's new tip to have a signature.
	Signed bool
}

const hookDeclined = "pre-receive hook declined"

func (r *Repo) rulesFile() string { return filepath.Join(r.dir, "push-rules.json") }

// SetPushRules replaces the repository's push rules.
func (r *Repo) SetPushRules(rules PushRules) error {
	r.pushing.Lock()
	defer r.pushing.Unlock()
	data, err := json.Marshal(rules)
	if err != nil {
		return err
	}
	return os.WriteFile(r.rulesFile(), data, 0o600)
}

// pushRequest is a receive-pack request.
type pushRequest struct {
	refs    map[string]string // new object by ref
	options []string
	pack    []byte
}

func parsePush(body []byte) pushRequest {
	p := pushRequest{refs: map[string]string{}}
	for len(body) >= 4 {
		size, err := strconv.ParseUint(string(body[:4]), 16, 16)
		n := max(int(size), 4)
		if err != nil || n > len(body) {
			break
		}
		line, _, _ := strings.Cut(string(body[4:n]), "\x00")
		if fields := strings.Fields(line); len(fields) == 3 {
			p.refs[fields[2]] = fields[1]
		} else {
			p.options = append(p.options, strings.TrimSpace(line))
		}
		body = body[n:]
	}
	p.pack = body
	return p
}

// checkPush returns why a push is refused, or "", and what the hook prints.
func (r *Repo) checkPush(ctx context.Context, g *grant, p pushRequest) (reason, message string, err error) {
	var rules PushRules
	data, err := os.ReadFile(r.rulesFile())
	if err == nil {
		err = json.Unmarshal(data, &rules)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", "", err
	}
	for name, object := range p.refs {
		switch {
		case rules.Protected != "" && strings.HasPrefix(name, rules.Protected):
			return hookDeclined, rules.Message, nil
		case r.rulesetRefuses(g, name):
			return "push declined due to repository rule violations", "error: GH013: Repository rule violations found for " + name + ".", nil
		case object == zeroSHA:
		case rules.Signed && strings.HasPrefix(name, "refs/heads/") && !r.isSigned(ctx, p, object):
			return hookDeclined, "Commit must be signed", nil
		case rules.OwnCommits && strings.HasPrefix(name, "refs/heads/"):
			email, err := r.inspect(ctx, p, "log", "-1", "--format=%ce", object)
			if err != nil || email != g.user.Person().Email {
				return hookDeclined, "GitLab: You cannot push commits for '" + email + "'.", err
			}
		case isTag(name) && g.installation != nil && g.permissions["workflows"] != "write":
			if differ, err := r.workflowsDiffer(ctx, p, object); err != nil || differ {
				return "refusing to allow a GitHub App to create or update workflow without `workflows` permission", "", err
			}
		}
	}
	return "", "", nil
}

func (r *Repo) isSigned(ctx context.Context, p pushRequest, commit string) bool {
	text, err := r.inspect(ctx, p, "cat-file", "commit", commit)
	return err == nil && strings.Contains(text, "\ngpgsig")
}

// inspect runs a git command that can read the pushed objects.
func (r *Repo) inspect(ctx context.Context, p pushRequest, args ...string) (string, error) {
	if _, err := r.f.git(ctx, r.dir, bytes.NewReader(p.pack), "unpack-objects", "-q"); err != nil {
		return "", err
	}
	out, err := r.f.git(ctx, r.dir, nil, args...)
	return strings.TrimSpace(out), err
}

// workflowsDiffer reports whether a tagged commit has workflows that no branch tip has.
func (r *Repo) workflowsDiffer(ctx context.Context, p pushRequest, object string) (bool, error) {
	tree, err := r.inspect(ctx, p, "ls-tree", "--object-only", object, ".github/workflows")
	if err != nil || tree == "" {
		return false, err
	}
	refs, err := r.readRefs(ctx)
	return !slices.ContainsFunc(sortedKeys(refs), func(name string) bool {
		other, err := r.resolve(ctx, name+":.github/workflows")
		return err == nil && other == tree && !isTag(name)
	}), err
}

// refuse answers as git does, with the message and the report on their side bands.
func (p pushRequest) refuse(w io.Writer, reason, message string) {
	packet := func(s string) string { return fmt.Sprintf("%04x%s", len(s)+4, s) }
	report := []string{packet("unpack ok\n")}
	for name := range p.refs {
		report = append(report, packet("ng "+name+" "+reason+"\n"))
	}
	fmt.Fprint(w, packet("\x02"+message+"\n"), packet("\x01"+strings.Join(report, "")+"0000"), "0000")
}
