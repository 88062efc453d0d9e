package alerts

import (
	"maps"
	"slices"
	"testing"
)

func TestStops(t *testing.T) {
	t.Parallel()
	prod := StopPrefix(7, "prod", "")
	set := Set{}
	tell := func(reasons map[string]string, want ...string) string {
		t.Helper()
		marker, roots := set.NextStop(prod, reasons)
		if !slices.Equal(roots, want) {
			t.Fatalf("%v: told of %v, want %v", reasons, roots, want)
		}
		if len(roots) > 0 {
			set[marker] = true
		}
		return marker
	}
	ends := func(at Place, want map[string]Ending) {
		t.Helper()
		if got := set.Ended(Pull{Places: []Place{at}}); !maps.Equal(got, want) {
			t.Fatalf("%+v: ended %v, want %v", at, got, want)
		}
		for marker := range want {
			set[marker] = false
		}
	}
	both := tell(map[string]string{"a": "a", "b": "a"}, "a", "b")
	if released := "<!-- chant-stopped:7:prod: 1 ca978112=ca97 3e23e816=ca97 -->"; both != released {
		t.Errorf("marker %s, but earlier releases wrote %s", both, released)
	}
	tell(map[string]string{"b": "a"})
	ends(Place{Stops: prod}, nil)
	ends(Place{Stops: prod, Applied: []string{"a"}}, nil)
	ends(Place{Stops: StopPrefix(7, "dev", ""), Outcome: Applied}, nil)

	failed := tell(map[string]string{"b": "(failed)"}, "b")
	ends(Place{Stops: prod}, nil)
	ends(Place{Stops: prod, Applied: []string{"a"}}, map[string]Ending{both: Replaced})
	tell(map[string]string{"b": "(failed)"})
	ends(Place{Stops: prod, Applied: []string{"b"}}, map[string]Ending{failed: RootsApplied})

	again := tell(map[string]string{"b": "(failed)"}, "b")
	ends(Place{Stops: prod, Outcome: Superseded}, map[string]Ending{again: Superseded})
	ends(Place{Stops: prod, Outcome: Superseded}, nil)
}

func TestEnded(t *testing.T) {
	t.Parallel()
	const call, hold = "<!-- chant-call:pr-7:pr-apply:prod:ab -->", "<!-- chant-unread:7:1-2 -->"
	applied := Pull{Places: []Place{{Stops: StopPrefix(7, "prod", ""), Lease: "ci-apply/prod", Outcome: Applied}}}
	for _, c := range []struct {
		marker string
		pull   Pull
		want   Ending
	}{
		{call, Pull{}, ""},
		{call, Pull{Planned: true, Current: []string{call}}, ""},
		{call, Pull{Planned: true}, NotAsked},
		{"<!-- chant-owners:pr-7:prod:ab -->", Pull{Closed: true}, NotOpen},
		{"<!-- chant-call:green-ab:pr-apply:prod:ab -->", Pull{Closed: true}, ""},
		{"<!-- chant-call:green-ab:pr-apply:prod:ab -->", Pull{Closed: true, Finished: true}, NotAsked},
		{"<!-- chant-checks:7:checks-failed -->", Pull{Closed: true}, ""},
		{"<!-- chant-checks:7:checks-failed -->", Pull{PastChecks: true}, ChecksEnded},
		{hold, Pull{Finished: true, Current: []string{hold}}, ""},
		{hold, Pull{Finished: true}, NotHeld},
		{"<!-- chant-postponed ci-apply/prod ab  -->", applied, Applied},
		{"<!-- chant-postponed ci-apply/prod2 ab  -->", applied, ""},
		{"<!-- chant-stopped:7:removed: 1 a=b -->", Pull{Finished: true}, NotApplied},
		{"<!-- chant-pr:prod -->", Pull{Finished: true}, ""},
	} {
		if got := (Set{c.marker: true}).Ended(c.pull)[c.marker]; got != c.want {
			t.Errorf("%s with %+v: got %q, want %q", c.marker, c.pull, got, c.want)
		}
		if marker, open := Parse(Resolved(c.marker) + "\r\ntext"); marker != c.marker || open {
			t.Errorf("resolved %s is read as %s, %t", c.marker, marker, open)
		}
	}
}
