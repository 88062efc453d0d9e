package commands

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/redact"
)

// maxAudited limits what one command adds to the audit, in characters. A refused one may be of any length.
const maxAudited = 500

func (q *request) audit(ctx context.Context, action string, a answer) error {
	if q.Audit == nil {
		return nil
	}
	row := hosting.AuditRow{
		Actor: q.principal(), Delivery: q.delivery, Action: action, Digest: a.digest, Rule: a.rule, Result: "counted",
		Detail: auditDetail(q.pulls(), q.cmd, q.comment.URL),
	}
	if a.refused != nil {
		row.Result = string(Refused)
	}
	return q.Audit.Audit(ctx, q.client.Repo, row)
}

// pulls returns the pull request that a request is on, or those of the run whose button it is.
func (q *request) pulls() []int {
	for _, number := range []int{q.comment.Ref.Number, q.change.Number} {
		if number > 0 {
			return []int{number}
		}
	}
	return q.runPulls
}

// auditDetail says what a command was about, why, and where it was given.
func auditDetail(pulls []int, cmd command.Command, url string) string {
	var numbers []string
	for _, number := range pulls {
		numbers = append(numbers, "#"+strconv.Itoa(number))
	}
	about := []rune(redact.Text(joinNonEmpty("; ", subjectOf(cmd), labelled("reason: ", cmd.Reason))))
	if strings.HasPrefix(url, "#") { // for a button this is only an ID, not a link
		url = ""
	}
	return joinNonEmpty("; ", strings.Join(numbers, " "), string(about[:min(len(about), maxAudited)]), url)
}

// subjectOf names what a command acts on, as in "net, db in prod".
func subjectOf(cmd command.Command) string {
	return joinNonEmpty(", ",
		joinNonEmpty(" in ", strings.Join(cmd.Names(), ", "), cmd.Root, cmd.Env),
		labelled("member ", cmp.Or(cmd.Member, cmd.Project)), labelled("gate ", cmd.Gate), labelled("finding ", cmd.Finding),
		labelled("lock ", cmd.LockID), labelled("credentials ", cmd.Entry), labelled("ID ", cmd.Mark),
	)
}

func labelled(label, value string) string {
	if value == "" {
		return ""
	}
	return label + value
}

func joinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}
