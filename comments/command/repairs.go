package command

import (
	"regexp"
	"slices"
	"strings"
)

// Names returns the roots of an apply, a freeze or an unfreeze, or the addresses to replace.
func (c Command) Names() []string {
	return strings.FieldsFunc(c.Args, func(r rune) bool { return r == '\n' })
}

// readReason reads --reason TEXT, if args start with that flag.
func (c *Command) readReason(args []string) (found bool) {
	name, first, _ := strings.Cut(args[0], "=")
	if name != "--reason" {
		return false
	}
	c.Reason = strings.TrimSpace(first + " " + strings.Join(args[1:], " "))
	if strings.Count(c.Reason, `"`) == 2 && c.Reason[0] == '"' && strings.HasSuffix(c.Reason, `"`) {
		c.Reason = strings.Trim(c.Reason, `"`)
	}
	return true
}

// readFreeze reads ENV [ROOT...] --reason TEXT. The reason is the rest of the line.
func (c *Command) readFreeze(args []string) (why string) {
	if i := slices.IndexFunc(args, isFlag); i >= 0 {
		if !c.readReason(args[i:]) {
			name, _, _ := strings.Cut(args[i], "=")
			return quote(name) + " is not known here; the only flag is --reason"
		}
		args = args[:i]
	}
	if len(args) == 0 || c.Verb == Freeze && c.Reason == "" {
		return `write "chant ` + string(c.Verb) + ` ENV [ROOT...] --reason TEXT"`
	}
	c.Env, c.Args = args[0], strings.Join(args[1:], "\n")
	return ""
}

// isFlag reports whether a word starts with a hyphen, or with a dash that phones make of two hyphens.
func isFlag(word string) bool { return strings.IndexAny(word, "-–—") == 0 }

const (
	replaceUsage = "write `chant replace ENV ROOT ADDRESS...`"
	identifier   = `[\pL_][\pL\pN_-]*`
	instance     = identifier + `(?:\[(?:[0-9]+|"(?:[^"\\\pC]|\\.)*")\])?`
)

var (
	// The key of an instance may have spaces.
	nextAddress = regexp.MustCompile(`^((?:module\.` + instance + `\.)*` + identifier + `\.` + instance + `)(?: |$)`)
	lockID      = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/:-]{0,199}$`)
)

// takeFlag removes a flag and its value from args.
func takeFlag(args []string, flag string) (rest []string, value string) {
	for i, arg := range args {
		if value, inline := strings.CutPrefix(arg, flag+"="); inline {
			return slices.Concat(args[:i], args[i+1:]), value
		} else if arg == flag && i+1 < len(args) {
			return slices.Concat(args[:i], args[i+2:]), args[i+1]
		}
	}
	return args, ""
}

// readCorrect reads ENV ROOT [--member NAME].
func (c *Command) readCorrect(args []string) (why string) {
	args, c.Project = takeFlag(args, "--member")
	if len(args) != 2 || slices.ContainsFunc(args, isFlag) {
		return `write "chant correct ENV ROOT", with a line for each root`
	}
	c.Env, c.Root = args[0], args[1]
	return ""
}

// readReplace reads ENV ROOT ADDRESS... [--member NAME].
func (c *Command) readReplace(args []string) (why string) {
	args, c.Project = takeFlag(args, "--member")
	if len(args) < 3 {
		return replaceUsage
	}
	var addresses []string
	for rest := strings.Join(args[2:], " "); rest != ""; {
		m := nextAddress.FindStringSubmatch(rest)
		if m == nil {
			return quote(rest) + " is not the address of a managed resource; " + replaceUsage
		}
		addresses, rest = append(addresses, m[1]), rest[len(m[0]):]
	}
	if len(addresses) > 20 {
		return "one request replaces at most 20 resources; put the rest into another"
	}
	c.Env, c.Root, c.Args = args[0], args[1], strings.Join(addresses, "\n")
	return ""
}

// readUnlock reads nothing, or ENV ROOT --lock-id ID [--member NAME].
func (c *Command) readUnlock(all []string) (why string) {
	if len(all) == 0 {
		return ""
	}
	args, projectName := takeFlag(all, "--member")
	args, id := takeFlag(args, "--lock-id")
	if len(args) != 2 || !lockID.MatchString(id) {
		return extra(all) + "; pull requests lock nothing; " + insteadOfForceUnlock
	}
	c.Env, c.Root, c.LockID, c.Project = args[0], args[1], id, projectName
	return ""
}
