// Package lineagetest makes plans and merges from short texts, for tests.
package lineagetest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Document makes a plan of the roots app and net from updates such as "app.image=2". A "?" is a sensitive value.
func Document(updates string) *changeset.Document {
	doc := &changeset.Document{}
	for update := range strings.FieldsSeq(updates) {
		root, rest, _ := strings.Cut(update, ".")
		name, value, _ := strings.Cut(rest, "=")
		a := changeset.Attribute{Path: "input", Before: digest.StringOf("0"), After: digest.StringOf(value)}
		if value == "?" {
			a = changeset.Attribute{Path: "input", Sensitive: true}
		}
		doc.Entries = append(doc.Entries, changeset.Entry{Member: root, Address: name, Action: changeset.Update, Attributes: []changeset.Attribute{a}})
	}
	for _, root := range []string{"app", "net"} {
		d, _ := digest.Of("test", digest.StringOf(fmt.Sprint(doc.EntriesOf(root))))
		doc.Members = append(doc.Members, changeset.Member{Member: root, Lexicon: "terraform", Status: changeset.Planned, PlanDigest: &d})
	}
	return doc
}

// History records merges such as "net: net.dns=1 app.image=2": the edited root, and the whole plan. app depends on net.
func History(merges ...string) rootstate.Range {
	r := rootstate.Range{Upstream: map[string][]string{"app": {"net"}}}
	sources := map[string]string{}
	for i, text := range merges {
		root, plan, _ := strings.Cut(text, ":")
		m := record.Merge{Commit: fmt.Sprint("c", i+1), PR: new(i + 1), Status: string(report.Planned), Changed: []string{root}}
		sources[root] = m.Commit
		m.Own, _ = lineage.Plan{Doc: Document(plan), Sources: sources, Changed: m.Changed, Base: r}.Split()
		r.Commits = slices.Insert(r.Commits, 0, m.Commit)
		r.Merges = slices.Insert(r.Merges, 0, m)
	}
	return r
}
