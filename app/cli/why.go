package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// WhyOptions are those of `chant why`.
type WhyOptions struct {
	Address string `arg:"" help:"Address of a resource, an instance or a module."`
	Env     string `help:"Only this environment."`
	Root    string `help:"Only this root."`
	JSON    bool   `name:"json" help:"Print a JSON document."`
}

// Why lists the applied changes to a resource, and fails if there are none.
func Why(ctx context.Context, h *Host, o WhyOptions) error {
	c, err := h.openWith(ctx, "")
	if err != nil {
		return err
	}
	current, err := c.atBase(ctx)
	if err != nil {
		return err
	}
	history, err := auditing.Changes(ctx, c.client, current, auditing.Filter{Env: o.Env, Root: o.Root, Address: o.Address, EveryProject: true})
	if err != nil {
		return &ExitError{Code: Failed, Err: err}
	}
	for _, warning := range history.Warnings {
		h.out().warnf("%s", warning)
	}
	if o.JSON {
		err = h.out().json(history)
	} else {
		h.out().printHistory(history.Changes)
	}
	if err != nil || len(history.Changes) > 0 {
		return err
	}
	all, err := auditing.Changes(ctx, c.client, current, auditing.Filter{EveryProject: true})
	return &ExitError{Code: Failed, Err: cmp.Or(err, noChanges(o.Address, all.Changes))}
}

func noChanges(address string, all []auditing.Change) error {
	const most = 5
	var near []string
	for _, c := range all {
		if len(near) < most && strings.Contains(c.Address, address) {
			near = lists.Union(near, []string{fmt.Sprintf("%s --env %s --root %s", c.Address, c.Env, c.Root)})
		}
	}
	if len(near) > 0 {
		return fmt.Errorf("no applied change matches; did you mean:\n  %s", strings.Join(near, "\n  "))
	}
	return fmt.Errorf("this clone's ledger has no applied change to %q; check the address, or fetch the ledger: git fetch origin '+refs/heads/*:refs/remotes/origin/*'", address)
}

func (term printer) printHistory(all []auditing.Change) {
	for _, c := range all {
		what := c.Action + " " + c.Address
		if len(c.Attributes) > 0 {
			what += " (" + strings.Join(c.Attributes, ", ") + ")"
		}
		term.sayf("%s %s %s: %s", c.Timestamp, strings.TrimPrefix(c.Project+"/"+c.Env, "/"), c.Root, what)
		var pulls []string
		for _, n := range c.Pulls {
			pulls = append(pulls, fmt.Sprint("#", n))
		}
		approval := "no approver"
		if names := lists.Without(c.Approvers, []string{gate.Nobody}); len(names) > 0 {
			approval = "approved by " + strings.Join(names, ", ")
		}
		term.sayf("  %s, commit %s, %s", cmp.Or(strings.Join(pulls, " and "), "no pull request"), project.Short(c.Commit), approval)
		if c.Remark != "" {
			term.sayf("  %s", c.Remark)
		}
	}
}
