package commands

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
)

func TestAnApprovalOfOnlyHolesGetsAReply(t *testing.T) {
	t.Parallel()
	hole := changeset.Member{Member: "app", Holes: []changeset.Hole{{Address: "net.id", Type: changeset.InputHole}}}
	part := changeset.Member{Member: "data", Holes: []changeset.Hole{{Address: "a.b", Type: "aws_instance"}}}
	for name, tt := range map[string]struct {
		kind    engine.CommentKind
		members []changeset.Member
		want    string
	}{
		"only a hole":                  {engine.IssueComment, []changeset.Member{hole}, "does not cover `app`, so nothing can apply under it"},
		"a hole beside a plan":         {engine.IssueComment, []changeset.Member{hole, {Member: "net"}}, ""},
		"a part that is not known":     {engine.IssueComment, []changeset.Member{part}, ""},
		"a review takes no reaction":   {engine.Review, []changeset.Member{hole, {Member: "net"}}, "does not cover `app`: "},
		"a review of a plan all known": {engine.Review, []changeset.Member{{Member: "net"}}, "is approved at"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := acceptedReply(tt.kind, openGate{document: &changeset.Document{Members: tt.members}})
			if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("answered %q, want %q", got, tt.want)
			}
		})
	}
}
