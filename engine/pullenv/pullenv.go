// Package pullenv describes the temporary environments of pull requests: their names, the states that each has, and
// the order in which to destroy those. It works on lines of the ledger, which the code that applies and destroys writes.
//
// Their code is unapproved, so chant chooses where the state goes: the Terraform workspace pr-N. If users
// set a key or a path, one mistake could point that code at a real state.
package pullenv

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Name returns the name of a pull request's environment, which is also the Terraform workspace of its states.
func Name(number int) string { return fmt.Sprintf("pr-%d", number) }

// Path is the file on the ledger that keeps the states of a pull request's
// environment, under a ledger prefix.
func Path(prefix string, number int) string { return prefix + "_pull-envs/" + Name(number) + ".jsonl" }

// Entry is one line of the ledger file at [Path]. It says that a state may now contain the resources of Head merged into
// Base or, if Ended is set, that it was destroyed.
type Entry struct {
	Component, Root string
	// State is the location of the state, so a root whose backend changed has two entries.
	State      string
	Head, Base string // the commits that were applied; the destroy must use the same
	// DependsOn are the components that must be destroyed after this one. They are stored because the commits may be gone
	// by then.
	DependsOn []string
	Timestamp string // UTC with milliseconds
	Ended     bool
}

// Line is the entry as one line of the ledger, without its line end.
func (e Entry) Line() []byte {
	fields := map[string]digest.Value{"version": digest.IntOf(1)}
	for name, text := range e.texts() {
		fields[name] = digest.StringOf(*text)
	}
	if len(e.DependsOn) > 0 {
		names := make([]digest.Value, len(e.DependsOn))
		for i, name := range e.DependsOn {
			names[i] = digest.StringOf(name)
		}
		fields["dependsOn"] = digest.ArrayOf(names...)
	}
	if e.Ended {
		fields["ended"] = digest.BoolOf(true)
	}
	line, _ := digest.Canonical(digest.ObjectOf(fields)) // texts and a small number never fail
	return line
}

func (e *Entry) texts() map[string]*string {
	return map[string]*string{
		"component": &e.Component, "root": &e.Root, "state": &e.State,
		"head": &e.Head, "base": &e.Base, "timestamp": &e.Timestamp,
	}
}

// Parse reads an environment's file, and counts the lines that it does not understand. Those may name a state that
// still has resources.
func Parse(data []byte) (entries []Entry, skipped int) {
	for line := range bytes.Lines(data) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		if e, ok := parseLine(line); ok {
			entries = append(entries, e)
		} else {
			skipped++
		}
	}
	return entries, skipped
}

func parseLine(line []byte) (Entry, bool) {
	v, err := digest.Decode(line)
	if err != nil {
		return Entry{}, false
	}
	var e Entry
	for name, text := range e.texts() {
		var ok bool
		if *text, ok = v.Get(name).Text(); !ok || *text == "" {
			return Entry{}, false
		}
	}
	names := v.Get("dependsOn")
	for i := range names.Len() {
		name, ok := names.At(i).Text()
		if !ok {
			return Entry{}, false
		}
		e.DependsOn = append(e.DependsOn, name)
	}
	e.Ended, _ = v.Get("ended").Bool()
	version, ok := v.Get("version").NumberText()
	return e, ok && version == "1"
}

// Standing returns the latest entry of each state that may still have resources, sorted by component, root and state.
func Standing(entries []Entry) []Entry {
	latest := map[string]Entry{}
	for _, e := range entries {
		latest[e.State] = e
	}
	maps.DeleteFunc(latest, func(_ string, e Entry) bool { return e.Ended })
	standing := slices.Collect(maps.Values(latest))
	slices.SortFunc(standing, func(a, b Entry) int {
		for _, pair := range [][2]string{{a.Component, b.Component}, {a.Root, b.Root}} {
			if c := strings.Compare(pair[0], pair[1]); c != 0 {
				return c
			}
		}
		return strings.Compare(a.State, b.State)
	})
	return standing
}

// LastFirst returns the order in which to destroy components: each after all that depend on it. It ignores dependencies
// on components that are not keys. It fails on a cycle, which components applied from different commits can form.
func LastFirst(dependsOn map[string][]string) ([]string, error) {
	left := maps.Clone(dependsOn)
	var order []string
	for len(left) > 0 {
		needed := map[string]bool{}
		for _, deps := range left {
			for _, dep := range deps {
				needed[dep] = true
			}
		}
		var free []string
		for name := range left {
			if !needed[name] {
				free = append(free, name)
			}
		}
		if len(free) == 0 {
			return nil, fmt.Errorf("components %s were applied from commits whose dependencies form a cycle; apply the pull request's head again, then destroy the environment", strings.Join(slices.Sorted(maps.Keys(left)), ", "))
		}
		slices.Sort(free)
		for _, name := range free {
			delete(left, name)
		}
		order = append(order, free...)
	}
	return order, nil
}
