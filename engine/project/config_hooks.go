package project

import (
	"fmt"
	"strings"
)

// Hooks are shell commands that run in a root's directory and sandbox.
type Hooks struct {
	// BeforeInit run in order, each time the root is initialised.
	BeforeInit []string `json:"beforeInit,omitempty"`
}

// Any reports whether there is a command.
func (h Hooks) Any() bool { return len(h.BeforeInit) > 0 }

func (r *reader) hooks(root object) (h Hooks) {
	const example = `write "hooks": {"beforeInit": ["./generate.sh"]}`
	is := func(n *Node, kind Kind, field string) bool {
		if n != nil && n.Kind != kind {
			r.fail(n.Line, field, example, "must be %s, not %s", kind, n.Kind)
		}
		return n != nil && n.Kind == kind
	}
	n := root.node.Get("hooks")
	if !is(n, Object, root.field("hooks")) {
		return h
	}
	o, _ := r.object(n, root.field("hooks"), false, "beforeInit")
	if !is(n.Get("beforeInit"), Array, o.field("beforeInit")) {
		return h
	}
	for i, item := range o.list("beforeInit") {
		field := fmt.Sprintf("%s[%d]", o.field("beforeInit"), i)
		if is(item, String, field) && (strings.TrimSpace(item.Text) == "" || strings.Contains(item.Text, "\x00")) {
			r.fail(item.Line, field, "write a shell command or remove the item", "must not be blank or contain a NUL character")
		}
		h.BeforeInit = append(h.BeforeInit, item.Text)
	}
	return h
}
