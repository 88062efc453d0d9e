package command

import (
	"slices"
	"strings"
)

// Names returns the roots of a freeze or unfreeze, or the addresses of a replace.
func (c Command) Names() []string {
	return strings.FieldsFunc(c.Args, func(r rune) bool { return r == '\n' })
}

// readFreeze reads ENV [ROOT...] --reason TEXT. The reason is the rest of the line.
func (c *Command) readFreeze(args []string) (why string) {
	if i := slices.IndexFunc(args, isFlag); i >= 0 {
		name, first, _ := strings.Cut(args[i], "=")
		if name != "--reason" {
			return quote(name) + " is not known here; the only flag is --reason"
		}
		c.Reason = strings.TrimSpace(first + " " + strings.Join(args[i+1:], " "))
		if strings.Count(c.Reason, `"`) == 2 && c.Reason[0] == '"' && strings.HasSuffix(c.Reason, `"`) {
			c.Reason = strings.Trim(c.Reason, `"`)
		}
		args = args[:i]
	}
	if len(args) == 0 || c.Verb == Freeze && c.Reason == "" {
		return `write "chant ` + string(c.Verb) + ` ENV [ROOT...] --reason TEXT"`
	}
	c.Env, c.Args = args[0], strings.Join(args[1:], "\n")
	return ""
}

// readUnlock reads nothing, the mark of a group, or ID --root ROOT [--env ENV].
func (c *Command) readUnlock(args []string) (why string) {
	const usage = `to release a Terraform state lock, write "chant unlock ID --root ROOT [--env ENV]"`
	if len(args) == 0 || len(args) == 1 && markWord.MatchString(args[0]) {
		c.Mark = strings.Join(args, "")
		return ""
	}
	for i := 0; i < len(args); i++ {
		into, value := &c.Lock, args[i]
		if isFlag(value) {
			name, rest, inline := strings.Cut(value, "=")
			if value = rest; !inline && i+1 < len(args) {
				i++
				value = args[i]
			}
			into = map[string]*string{"--root": &c.Root, "--env": &c.Env}[name]
		}
		if into == nil || *into != "" || value == "" {
			return usage
		}
		*into = value
	}
	if c.Lock == "" || c.Root == "" {
		return usage
	}
	return ""
}

// readReplace reads ENV ROOT ADDRESS..., or ENV ROOT --cancel.
func (c *Command) readReplace(args []string) (why string) {
	c.Withdraw = len(args) == 3 && args[2] == "--cancel"
	if len(args) < 3 || !c.Withdraw && slices.ContainsFunc(args, isFlag) {
		return `write "chant replace ENV ROOT ADDRESS...", or "chant replace ENV ROOT --cancel"`
	}
	if c.Env, c.Root = args[0], args[1]; c.Withdraw {
		return ""
	}
	var addresses []string
	open := ""
	for _, word := range args[2:] {
		open += word
		if strings.Count(strings.ReplaceAll(open, `\"`, ""), `"`)%2 == 1 { // a key with a space
			open += " "
			continue
		}
		addresses, open = append(addresses, strings.Trim(open, "'")), "" // as quoted for a shell
	}
	if open != "" {
		return "an address has an unclosed quote"
	}
	c.Args = strings.Join(addresses, "\n")
	return ""
}

// isFlag includes the dashes that phones make of two hyphens.
func isFlag(word string) bool { return strings.IndexAny(word, "-–—") == 0 }
