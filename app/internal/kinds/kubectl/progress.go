package kubectl

import (
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

var writtenLine = regexp.MustCompile(`(?m)^([^\s/]+)(?:/(.+) serverside-applied| "(.+)" deleted)`)

// track records the outcome of each object of one kubectl command, which continues after an error.
func (c *client) track(objects []object, output string, err error) {
	printedName := func(o object) string { return strings.ToLower(o.typ()) + "/" + o.meta("name") }
	sent := map[string]int{}
	for _, o := range objects {
		sent[printedName(o)]++
	}
	written := map[string]int{}
	for _, m := range writtenLine.FindAllStringSubmatch(output, -1) {
		written[m[1]+"/"+m[2]+m[3]]++
	}
	for _, o := range objects {
		switch name := printedName(o); {
		case err == nil, written[name] == sent[name]:
			c.progress.End(o.address(), record.OutcomeApplied)
		case written[name] == 0:
			c.progress.End(o.address(), record.OutcomeFailed)
		default: // kubectl does not print the namespace
			c.progress.End(o.address(), record.OutcomeUnknown)
		}
	}
}

// progressBefore returns how far an interrupted apply got, given a new comparison with the cluster.
func progressBefore(left []change) run.Progress {
	p := run.Progress{Rest: record.OutcomeApplied}
	for _, ch := range left {
		if ch.action != changeset.NoOp {
			p.End(ch.object.address(), record.OutcomeNotStarted)
		}
	}
	return p
}
