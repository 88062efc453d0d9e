package kubectl

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/run"
)

var (
	invalidJob   = regexp.MustCompile(`\bJob(\.batch)? "[^"]+" is invalid`)
	invalidField = regexp.MustCompile(`(spec\.\w+)\S*: (?:Invalid value|Forbidden|Required value)`)
	// generatedLabel matches the labels that the server derives from a Job's name and uid.
	generatedLabel = regexp.MustCompile(`[lL]abels(\.|\["batch\.kubernetes\.io/)(controller-uid|job-name)("\])?$`)
)

// invalidJobFields returns the fields of a Job's spec that the server refused.
func invalidJobFields(err error) (names []string) {
	if stderr := withoutNoise(stderrOf(err)); invalidJob.MatchString(stderr) {
		for _, match := range invalidField.FindAllStringSubmatch(stderr, -1) {
			names = append(names, match[1])
		}
	}
	return names
}

// standIn renames a Job, so that a dry run can create it while the old one exists.
func standIn(job object) object {
	name := strings.TrimRight(fmt.Sprintf("%.40s", job.meta("name")), ".-")
	return job.withMeta(fields{"name": digest.StringOf(name + "-chant-dry-run")})
}

// checkReplaceable refuses a Job whose pod template is set only by managers that the step does not take over from.
func (s step) checkReplaceable(live object) error {
	var foreign []string
	for _, entry := range items(live.Get("metadata").Get("managedFields")) {
		switch manager := text(entry, "manager"); {
		case len(fieldsOwnedBy(entry).at("f:spec", "f:template")) == 0:
		case s.takesOver(manager), manager == "chant", strings.HasPrefix(manager, stackManager):
			return nil
		default:
			foreign = append(foreign, manager)
		}
	}
	return userError(`%s cannot be replaced, because %w; delete it, or add %q to the step's "takeOver"`, live.address(), errConflict, foreign)
}

// planReplacement replaces a Job that the server would create, but refused to update. It returns any other refusal.
func (c *client) planReplacement(ctx context.Context, s step, o, live object, refusal error) (change, error) {
	immutable := invalidJobFields(refusal)
	if len(immutable) == 0 {
		return change{}, refusal
	}
	if err := s.checkReplaceable(live); err != nil {
		return change{}, err
	}
	o = s.labelled(o, object{})
	renamed := standIn(o)
	results, err := c.decode(c.run(ctx, []object{renamed}, "create", "--filename=-", "--field-manager="+s.manager(), "--dry-run=server", "--output=json"))
	if stderrOf(err) != "" {
		err = userError("%s, checked under another name: %w", o.address(), err)
	}
	if err != nil {
		return change{}, err
	}
	ch := newChange(o, live, results[renamed.address()])
	ch.action = changeset.Replace
	ch.attributes = slices.DeleteFunc(ch.attributes, func(a changeset.Attribute) bool { return generatedLabel.MatchString(a.Path) })
	ch.identity = kinds.IdentityBeside(ch.attributes, kinds.Leaves(leaves(o)))
	for i, a := range ch.attributes {
		ch.attributes[i].ForcesReplacement = slices.ContainsFunc(immutable, func(field string) bool { return strings.HasPrefix(a.Path+".", field+".") })
	}
	return ch, nil
}

// startsAnew reports whether a change makes a new object.
func (ch change) startsAnew() bool {
	return ch.action == changeset.Create || ch.action == changeset.Replace
}

// makeRoom deletes a Job, and waits until its name is free.
func (c *client) makeRoom(ctx context.Context, old object) error {
	err := c.remove(ctx, old)
	c.progress.Set(old.address(), changeset.Delete, run.Operation{Outcome: outcomeOf(err)})
	if err != nil {
		return err
	}
	gone, err := poll(ctx, 2*time.Minute, func(ctx context.Context) (bool, error) {
		live, err := c.get(ctx, old)
		if now := live[old.address()]; !now.IsAbsent() && now.meta("uid") != old.meta("uid") {
			return false, userError("something else created %s while it was being replaced", old.address())
		}
		return len(live) == 0, err
	})
	if err == nil && !gone {
		return userError("%s is still being deleted; check its finalizers", old.address())
	}
	return err
}
