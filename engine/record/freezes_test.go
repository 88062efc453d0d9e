package record

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestFreezesDoNotDependOnHowCommentsAreRead(t *testing.T) {
	roots := []string{"a", "b", "c"}
	rapid.Check(t, func(t *rapid.T) {
		var acts []FreezeAct
		own, byEnv, envFrozen := map[string]bool{}, map[string]bool{}, false
		for i := range rapid.IntRange(1, 6).Draw(t, "acts") {
			act := FreezeAct{
				Members: rapid.SliceOfDistinct(rapid.SampledFrom(roots), rapid.ID).Draw(t, "members"),
				Ends:    rapid.Bool().Draw(t, "ends"), Comment: fmt.Sprint(i), At: time.Unix(int64(i), 0),
			}
			for _, root := range act.Members {
				own[root], byEnv[root] = !act.Ends, false
			}
			if len(act.Members) == 0 {
				for _, root := range roots {
					own[root], byEnv[root] = own[root] && (envFrozen || !act.Ends), !act.Ends
				}
				envFrozen = !act.Ends
			}
			acts = append(acts, act, act)
		}
		h := Holds{Env: "prod"}
		for _, act := range rapid.Permutation(acts).Draw(t, "order") {
			h.Act(act)
			var err error
			if h, err = ParseHolds(h.JSON()); err != nil {
				t.Fatal(err)
			}
		}
		for _, root := range roots {
			if got := h.Freeze(root) != nil; got != (own[root] || byEnv[root]) {
				t.Fatalf("%s frozen: %v; holds: %s", root, got, h.JSON())
			}
		}
	})
}

func TestAForgottenCommentChangesNothing(t *testing.T) {
	var h Holds
	old := FreezeAct{Ends: true, Comment: "old", At: time.Unix(1, 0)}
	h.Act(old)
	h.Act(FreezeAct{Members: []string{"a"}, At: time.Unix(2, 0)})
	for range maxActs {
		h.Act(FreezeAct{Members: []string{"b"}, At: time.Unix(3, 0)})
	}
	if !h.Act(old) || h.Freeze("a") == nil || len(h.Acts) != maxActs {
		t.Fatalf("%+v, %d acts", h.Holds, len(h.Acts))
	}
	if h.Act(FreezeAct{Ends: true, At: time.Unix(0, 0)}) || len(h.Holds) > 0 {
		t.Fatalf("a command line with a slow clock left %+v", h.Holds)
	}
}

func TestAFreezeIsSharedWithAProjectThatHasNotHeardOfIt(t *testing.T) {
	t.Parallel()
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	var top Holds
	top.Act(FreezeAct{By: "alice", At: at(10)})
	top.Act(FreezeAct{By: "alice", At: at(11), Ends: true, Members: []string{"db"}})
	for name, tt := range map[string]struct {
		acts   []FreezeAct
		frozen bool
	}{
		"a new project":            {nil, true},
		"an earlier unfreeze":      {[]FreezeAct{{Ends: true, At: at(5)}}, true},
		"a later unfreeze":         {[]FreezeAct{{Ends: true, At: at(20)}}, false},
		"an unfreeze of that root": {[]FreezeAct{{Ends: true, At: at(20), Members: []string{"db"}}}, false},
	} {
		var own Holds
		for _, act := range tt.acts {
			if act.At.After(at(10)) {
				own.ShareFreeze(top)
			}
			own.Act(act)
		}
		own.ShareFreeze(top)
		if got := own.Freeze("db") != nil; got != tt.frozen {
			t.Errorf("%s: frozen is %t", name, got)
		}
	}
}
