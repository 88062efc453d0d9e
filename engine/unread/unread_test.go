package unread

import (
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func comment(pull int, stops ...Stop) Item {
	return Item{Kind: Comment, Ref: engine.CommentRef{ID: 7, Number: pull}, Received: noon, Due: noon.Add(time.Minute), Stops: stops}
}

func TestAnItemHoldsOnlyWhatItCouldStop(t *testing.T) {
	t.Parallel()
	apply := Apply{Branch: "main", Env: "prod", Pulls: []int{1, 2}}
	for stop, want := range map[Stop]bool{
		{Pull: 2}: true, {Pull: 3}: false, {Env: "prod"}: true, {Env: "dev"}: false, {Branch: "main"}: true, {Branch: "release"}: false,
		{Verb: Cancel, Branch: "main"}: true,
	} {
		l := List{comment(9), comment(2, stop)}
		if held, wait := l.Hold(apply, noon); wait != want || len(held) == 1 != want {
			t.Errorf("%+v during the retries: %v, wait %v", stop, held, wait)
		}
		if held, wait := l.Hold(apply, noon.Add(time.Minute)); wait != (stop.Verb == Cancel) || len(held) == 1 != want {
			t.Errorf("%+v after them: %v, wait %v", stop, held, wait)
		}
	}
}

func TestARecordWaitsOnlyForWhatGivesOrEndsAnApproval(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		item            Item
		delays, objects bool
	}{
		"a revoke":                 {comment(2, Stop{Verb: Revoke, Pull: 2}), true, true},
		"one seen after the merge": {comment(2, Stop{Verb: Revoke, Branch: "main"}), true, true},
		"one on another merge":     {comment(3, Stop{Verb: Revoke, Branch: "main"}), true, false},
		"one on a commit":          {comment(0, Stop{Verb: Revoke, Branch: "main"}), false, false},
		"one whose hold was ended": {comment(2), false, false},
		"a dismissal":              {comment(2, Stop{Verb: Dismiss, Pull: 2}), true, true},
		"a freeze and a cancel":    {comment(2, Stop{Verb: "freeze"}, Stop{Verb: Cancel}), false, false},
		"an approving review":      {Item{Kind: Approval, Due: noon.Add(time.Minute)}, true, false},
	} {
		l := List{c.item}
		if got := l.DelaysRecords(noon); got != c.delays {
			t.Errorf("%s: delays is %v", name, got)
		}
		if l.DelaysRecords(c.item.Due) {
			t.Errorf("%s delays every record after the retries", name)
		}
		if got := l.Objections(2); len(got) == 1 != c.objects {
			t.Errorf("%s: objections are %v", name, got)
		}
	}
}

func TestApplyEndsOnlyAHoldThatItsAuthorCanKnowOf(t *testing.T) {
	t.Parallel()
	l, later := List{comment(2, Stop{Pull: 2})}, noon.Add(time.Hour)
	for name, c := range map[string]struct {
		pull         int
		includes     []int
		written, now time.Time
		ends         bool
	}{
		"on its pull request":    {2, nil, later, later, true},
		"on a merge that waits":  {3, []int{2, 3}, later, later, true},
		"on an unrelated one":    {3, []int{3}, later, later, false},
		"during the retries":     {2, nil, noon.Add(time.Second), noon.Add(time.Second), false},
		"older, and read lately": {2, nil, noon.Add(-time.Second), later, false},
	} {
		if ended := l.EndedBy(c.pull, []Apply{{Pulls: c.includes}}, c.written, c.now); len(ended) == 1 != c.ends {
			t.Errorf("%s: ends %v", name, ended)
		}
	}
	released := l.Released(l[0], func(Stop) bool { return true })
	if len(released) != 1 || len(released[0].Stops) != 0 || len(l[0].Stops) != 1 {
		t.Errorf("%v became %v", l, released)
	}
}

func TestAWithdrawalEndsTheWaitForItsApproval(t *testing.T) {
	t.Parallel()
	of := func(kind Kind, id, author int64) Item {
		return Item{Kind: kind, Ref: engine.CommentRef{Kind: engine.Review, ID: id, Number: 1}, Author: engine.Actor{ID: author}}
	}
	l := List{}.With(of(Approval, 5, 1)).With(of(Approval, 6, 2)).With(of(Withdrawal, 0, 1)).With(of(Withdrawal, 0, 1)).With(of(Approval, 8, 1))
	if len(l) != 3 || l[0].Ref.ID != 6 || l[1].Kind != Withdrawal || l[2].Ref.ID != 8 {
		t.Errorf("%+v", l)
	}
}

func TestWhenAWithdrawalHasBeenRead(t *testing.T) {
	t.Parallel()
	old, again := Review{ID: "5", Author: 1, At: noon.Add(-time.Hour)}, Review{ID: "6", Author: 1, At: noon.Add(-time.Second)}
	byComment := gate.Record{Op: "pr-1", Origin: "forge", Timestamp: gate.Timestamp(noon.Add(-time.Minute))}
	byReview := byComment
	byReview.Note = gate.ReviewNote(old.ID)
	for name, c := range map[string]struct {
		id        int64
		listed    Review
		approvals []gate.Record
		read      bool
	}{
		"the named review is listed":      {5, old, nil, false},
		"only another one is":             {5, again, nil, true},
		"an approval rests on it":         {0, old, []gate.Record{byReview}, false},
		"a comment needs it":              {0, old, []gate.Record{byComment}, false},
		"nothing rests on it":             {0, old, nil, true},
		"the person has approved again":   {0, again, []gate.Record{byReview, byComment}, true},
		"somebody else's review is there": {0, Review{ID: "7", Author: 2}, []gate.Record{byComment}, true},
	} {
		item := Item{Kind: Withdrawal, Ref: engine.CommentRef{ID: c.id}, Author: engine.Actor{ID: 1}, Received: noon}
		if got := item.Withdrawn([]Review{c.listed}, c.approvals); got != c.read {
			t.Errorf("%s: read is %v", name, got)
		}
	}
}

func TestAnApprovalWithoutAnIDIsFoundByItsTime(t *testing.T) {
	t.Parallel()
	item := Item{Kind: Approval, Author: engine.Actor{ID: 1}, Received: noon}
	for age, want := range map[time.Duration][2]bool{time.Hour: {false, true}, time.Second: {true, true}, -time.Second: {true, false}} {
		r := Review{Author: 1, At: noon.Add(-age)}
		if got := [2]bool{item.Listed([]Review{r}), item.Follows(r)}; got != want {
			t.Errorf("%s old: listed and follows are %v", age, got)
		}
	}
}

func TestBeforeMerge(t *testing.T) {
	t.Parallel()
	ms := func(n int) time.Time { return noon.Add(time.Duration(n) * time.Millisecond) }
	for _, c := range []struct {
		review, merge   time.Time
		whileOpen, want bool
	}{
		{ms(-1000), noon, false, true},
		{ms(1000), noon, true, false},
		{noon, noon, true, true},
		{noon, noon, false, false},
		{ms(100), ms(200), false, true},
		{ms(200), ms(100), true, false},
		{time.Time{}, noon, true, false},
		{noon, time.Time{}, true, false},
	} {
		if got := BeforeMerge(c.review, c.merge, c.whileOpen); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
