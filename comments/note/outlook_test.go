package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

func TestWhatBlocksAnOpenPullRequest(t *testing.T) {
	t.Parallel()
	const waits, unless = ". This change waits after the merge.", ". Unless this change resolves that, it waits after the merge."
	freeze := func(members, except []string) []record.Hold {
		return []record.Hold{{Cause: record.Frozen, Members: members, Except: except, By: "github:alice", Reason: "@all\n# now"}}
	}
	stopped := map[string]record.Stop{"net": {Cause: record.Failed}, "dns": {Cause: record.NotApproved}, "idle": {Cause: record.NotStarted}}
	for name, c := range map[string]struct {
		holds  record.Holds
		byRoot bool
		want   string
	}{
		"its root":         {record.Holds{Holds: freeze([]string{"app", "dns"}, nil)}, true, "`app` is frozen by `alice` (`@all\\n# now`)" + waits},
		"the environment":  {record.Holds{Holds: freeze(nil, nil)}, true, "`prod` is frozen by `alice` (`@all\\n# now`)" + waits},
		"all but its own":  {record.Holds{Holds: freeze(nil, []string{"app", "net"})}, true, ""},
		"an idle root":     {record.Holds{Holds: freeze([]string{"dns"}, nil)}, false, ""},
		"an ended freeze":  {record.Holds{Stopped: map[string]record.Stop{"app": {Cause: record.Frozen}}}, true, ""},
		"by root":          {record.Holds{Stopped: stopped}, true, "`net` failed to apply" + unless},
		"by environment":   {record.Holds{Stopped: stopped}, false, "`dns` waits for an approval; `net` failed to apply" + unless},
		"another's freeze": {record.Holds{Holds: freeze([]string{"dns"}, nil), Stopped: map[string]record.Stop{"dns": {Cause: record.Frozen}}}, false, "`dns` is frozen by `alice` (`@all\\n# now`)" + unless},
	} {
		in := estate(t)
		in.Shown, in.Held.Roots = []ShownPlan{{Digest: in.Report.Digest}}, []string{"app", "net"}
		free, later := Render(in, 65536), in
		in.Held.Holds, in.Held.ByRoot = c.holds, c.byRoot
		body := Render(in, 65536)
		_, line, _ := strings.Cut(body, heldStart)
		if line, _, _ = strings.Cut(line, "\n"); line != c.want {
			t.Errorf("%s: got %q, want %q", name, line, c.want)
		}
		in.Held.Roots, later.Held.Roots = nil, nil
		if RestateHeld(free, in) != body || RestateHeld(body, later) != free {
			t.Errorf("%s: a job restates the note as\n%s", name, RestateHeld(free, in))
		}
	}
}

func TestComparisonWithTheEarlierEnvironment(t *testing.T) {
	t.Parallel()
	change := func(member, address string, action changeset.Action, value string) changeset.Entry {
		return changeset.Entry{Member: member, Address: address, Action: action, Attributes: []changeset.Attribute{{Path: "size", After: str(value)}}}
	}
	plan := func(entries ...changeset.Entry) *changeset.Document {
		doc := &changeset.Document{Entries: entries}
		for _, e := range entries {
			if _, found := doc.Member(e.Member); !found {
				doc.Members = append(doc.Members, changeset.Member{Member: e.Member})
			}
		}
		return doc
	}
	in := estate(t)
	in.Report.ChangeSet = plan(change("prod-app", "x.a", changeset.Update, "1"), change("prod-db", "x.a", changeset.Replace, "2"))
	for want, first := range map[string]*changeset.Document{
		"**The same resource changes as in `dev`**": plan(change("dev-db", "x.a", changeset.Replace, "2"), change("web", "x.a", changeset.Update, "1")),
		"first:\n\n- `x.a` in `prod-db`: a replace here, an update in `dev`\n- `x.b` in `cache`: no change here, a create in `dev`\n- `x.a` in `prod-app`: different old or new values of `size`\n": plan(
			change("dev-app", "x.a", changeset.Update, "hunter2"), change("dev-db", "x.a", changeset.Update, "2"), change("cache", "x.b", changeset.Create, "1")),
		"touches nothing there": plan(),
		"was not available":     nil,
		"is incomplete":         {Members: []changeset.Member{{Member: "dev-app", Status: changeset.Failed}}},
	} {
		in.After = After{Env: "dev", Document: first}
		if got := head(in); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestWhoIsMentionedWhenAnApplyStops(t *testing.T) {
	t.Parallel()
	in := greenApply(t)
	in.Forge.Kind, in.Forge.Host = "github", "github.com"
	listed := []string{"github:alice", "github:bob", "github:@org/ops", "gitlab:eve"}
	waits := Stop{Roots: []string{"a"}}
	for _, c := range []struct {
		stop Stop
		ask  Ask
		want string
	}{
		{Stop{Roots: []string{"@all"}, Failed: true}, Ask{Approvers: listed}, "@bob: the apply of `@all` for `prod` failed, at"},
		{Stop{Failed: true, InPlan: true}, Ask{}, "@bob: the apply for `prod` failed to plan, at"},
		{waits, Ask{}, "@bob: the apply of `a` for `prod` waits for an approval"},
		{waits, Ask{Approvers: listed, Excluded: listed[1:2]}, "@alice @org/ops: the apply of `a`"},
		{waits, Ask{Approvers: listed[:2], Excluded: listed[1:2], MinApprovals: 2}, "@bob: the apply of `a` for `prod` needs an approval that no one"},
	} {
		in.Ask = c.ask
		if got := Stopped(in, []Stop{c.stop}, "bob", ""); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
