package project

import (
	"fmt"
	"strconv"
)

const maxOrder = 100_000_000

func (o object) rootOrder() int {
	n := o.node.Get("order")
	if !o.r.is(n, Number, o.field("order")) {
		return 0
	}
	order, err := strconv.Atoi(n.Text)
	if err != nil || order < -maxOrder || order > maxOrder {
		o.fail("order", fmt.Sprintf("use a whole number from %d to %d", -maxOrder, maxOrder), "%q is not allowed", n.Text)
		return 0
	}
	return order
}

// asNumber lets a string that came from a placeholder be read as a number. The field's parser checks the text.
func asNumber(n *Node) *Node {
	if n.Kind != String {
		return n
	}
	return &Node{File: n.File, Line: n.Line, Kind: Number, Text: n.Text}
}

// orderComponents gives each component the order of its roots.
func (p *Project) orderComponents() {
	for i, c := range p.Components {
		for _, name := range c.Roots() {
			if order := p.Roots[name].Order; order != 0 {
				ordered := *c
				ordered.Order = order
				p.Components[i] = &ordered
				break
			}
		}
	}
}

// orderProblems refuses a component whose roots have different orders.
func (p Project) orderProblems() (ps Problems) {
	for _, c := range p.Components {
		if c.Order == 0 {
			continue
		}
		for _, name := range c.Roots() {
			if root, known := p.Roots[name]; known && root.Order != c.Order && !ps.Full() {
				ps = append(ps, Problem{
					Code: CodeProjectInvalid, File: root.File, Line: root.Line, Field: root.Field() + ".order",
					Message: fmt.Sprintf("component %s has roots of the orders %d and %d", c.Name, c.Order, root.Order),
					Next:    "give them the same order, or each its own component",
				})
			}
		}
	}
	return ps
}
