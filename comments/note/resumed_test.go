package note

import (
	"testing"

	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine/record"
)

func TestRepliesToAnApply(t *testing.T) {
	t.Parallel()
	const habits = "chant plan -d a -- -target=b.c\nchant apply -p a\nchant import b.c 1\nchant state rm b.c\nchant plan -- -destroy\nchant refresh\nchant approve_policies"
	golden(t, "resumed", Resuming([]Resumed{
		{Env: "dev", Starts: true, Whole: true, Roots: []string{"app", "db"}},
		{Env: "idle"},
		{Env: "test", Project: "team", Starts: true},
		{Env: "prod", Starts: true, Roots: []string{"app", "web"}, Held: []string{"net"}, Waits: map[string]record.Stop{
			"app": {Cause: record.Dependency, By: "net"}, "web": {Cause: record.Frozen, By: "@all"},
		}},
	})+"\n"+Refusal(Refused{Kind: NothingOfPull, Resumed: []Resumed{{Env: "dev", Whole: true, Held: []string{"db"}}}})+
		"\n"+Refusal(Refused{Kind: NotRun, Lines: command.Parse(habits, "").Near}))
}
