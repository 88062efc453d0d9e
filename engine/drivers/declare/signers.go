package declare

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// addSigners reads the signers, whose approvals a server counts at every gate. Invalid files are an error only if a gate
// depends on them.
func addSigners(d *project.Declaration, read func(path string) ([]byte, bool, error)) error {
	if d.Identity.NeedsSigners() {
		return loadSigners(d.Identity, read)
	}
	id := *cmp.Or(d.Identity, &project.Identity{})
	err := loadSigners(&id, read)
	if _, invalid := errors.AsType[project.Problems](err); invalid {
		return nil
	}
	if len(id.Signers) > 0 {
		d.Identity = &id
	}
	return err
}

// loadSigners completes an identity block with the signers and their roles. Without a signers
// file, no signature counts.
func loadSigners(id *project.Identity, read func(path string) ([]byte, bool, error)) error {
	trust := project.Trust{Signers: project.SignersFile}
	data, found, err := read(project.TrustFile)
	if err != nil {
		return err
	}
	if found {
		n, err := Parse(data, project.TrustFile)
		if err != nil {
			return err
		}
		if trust, err = project.ParseTrust(n); err != nil {
			return err
		}
	}
	if data, _, err = read(trust.Signers); err != nil {
		return err
	}
	signers, err := ParseSigners(string(data), trust.Signers)
	id.SetSigners(signers, trust)
	return err
}

// ParseSigners reads the allowed signers format of ssh-keygen(1). The file is often shared with
// git, so a line that chant cannot honour is an error only for the person who signs with it.
func ParseSigners(text, file string) ([]project.Signer, error) {
	text = string(UTF8([]byte(text)))
	// CR ends lines only in a file without LF: elsewhere it could hide a key in a comment.
	if body := strings.TrimSpace(text); strings.Contains(body, "\r") && !strings.Contains(body, "\n") {
		if signers, err := ParseSigners(strings.ReplaceAll(text, "\r", "\n"), file); err == nil {
			return signers, nil
		}
	}
	var signers []project.Signer
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		principals := strings.Fields(line)[0]
		key, _, options, _, err := ssh.ParseAuthorizedKey([]byte(line[len(principals):]))
		if err != nil {
			return nil, project.Problems{{
				Code: project.CodeInvalid, File: file, Line: i + 1, Message: "is not a principal followed by an SSH public key",
				Next: "write it as: github:alice ssh-ed25519 AAAA...",
			}}
		}
		for principal := range strings.SplitSeq(strings.ToLower(strings.Trim(principals, `"`)), ",") {
			s := project.Signer{Principal: principal, Key: ssh.FingerprintSHA256(key)}
			if why := unusable(principals, options); why != "" {
				s.Unusable = fmt.Sprintf("line %d %s", i+1, why)
			}
			signers = append(signers, s)
		}
	}
	return signers, nil
}

func unusable(principals string, options []string) (why string) {
	if strings.ContainsAny(principals, "*?!") {
		return "has a pattern; name each principal"
	}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		if !strings.EqualFold(name, "namespaces") {
			why = cmp.Or(why, "has the option "+name+", which chant does not support; remove it")
		} else if !allowsNamespace(strings.Trim(value, `"`)) {
			why = cmp.Or(why, "limits the key to other namespaces; add "+gate.Namespace)
		}
	}
	return why
}

func allowsNamespace(patterns string) (allowed bool) {
	for pattern := range strings.SplitSeq(patterns, ",") {
		pattern, negated := strings.CutPrefix(pattern, "!")
		if ok, _ := path.Match(pattern, gate.Namespace); ok && negated {
			return false
		} else if ok {
			allowed = true
		}
	}
	return allowed
}
