package kubectl

import (
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

var writtenLine = regexp.MustCompile(`(?m)^([^\s/]+)/(.+) serverside-applied`)

// track records the outcome of each object of one kubectl command, which continues after an error.
func (c *client) track(objects []object, output string, err error) {
	printedName := func(o object) string { return strings.ToLower(o.typ()) + "/" + o.meta("name") }
	sent := map[string]int{}
	for _, o := range objects {
		sent[printedName(o)]++
	}
	written := map[string]int{}
	for _, m := range writtenLine.FindAllStringSubmatch(output, -1) {
		written[m[1]+"/"+m[2]]++
	}
	for _, o := range objects {
		switch name := printedName(o); {
		case err == nil, written[name] == sent[name]:
			c.wrote(o, record.OutcomeApplied)
		case written[name] == 0:
			c.wrote(o, record.OutcomeFailed)
		default: // the name is in several namespaces, which kubectl omits
			c.wrote(o, record.OutcomeUnknown)
		}
	}
}

// wrote records the outcome of writing an object. For a replacement, that is the outcome of only its create.
func (c *client) wrote(o object, outcome record.Outcome) {
	action := run.Whole
	if _, replaced := c.progress.Resources[o.address()][changeset.Delete]; replaced {
		action = changeset.Create
	}
	c.progress.Set(o.address(), action, run.Operation{Outcome: outcome})
}

func outcomeOf(err error) record.Outcome {
	if err != nil {
		return record.OutcomeFailed
	}
	return record.OutcomeApplied
}

// progressBefore returns how far an interrupted apply got, given a new comparison with the cluster.
func progressBefore(left []change) run.Progress {
	p := run.Progress{Rest: record.OutcomeApplied}
	for _, ch := range left {
		switch {
		case ch.action == changeset.NoOp:
		case ch.object.typ() == jobType && ch.live.IsAbsent(): // it may be half replaced, or have run and expired
			p.End(ch.object.address(), record.OutcomeUnknown)
		default:
			p.End(ch.object.address(), record.OutcomeNotStarted)
		}
	}
	return p
}
