package custody_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

const commit = "abababababababababababababababababababab"

// served has the server apply prod and record stage. It leaves ci to others.
func served() custody.Claims {
	return custody.Claims{}.With("main", map[string]custody.Role{"prod": custody.Applies, "stage": custody.Records}, "")
}

func TestWhichRecordsOthersMayWrite(t *testing.T) {
	t.Parallel()
	for path, believed := range map[string]bool{
		custody.Path:                                      false,
		record.MergePath("", "prod", commit):              false,
		record.MergePath("_members/new/", "prod", commit): false,
		record.MergePath("", "stage", commit):             false,
		record.MergePath("", "ci", commit):                true,
		"_rules/stage/in-force.json":                      false,
		record.GreenApplyPath("", "prod"):                 false,
		record.AttemptPath("", "prod"):                    false,
		record.BasePath("", "prod"):                       false,
		record.StatesPath("", "prod"):                     false,
		record.AppliesPath("", "prod", commit):            false,
		record.ChangesPath("", "prod", commit, "run"):     false,
		record.GreenApplyPath("", "stage"):                true,
		record.GreenApplyPath("", "prod.base"):            true,
		record.RepairPath("", 1):                          false,
		"_documents/ab/ab.json":                           false,
		"_groups/prod.json":                               true,
		"prod/releases.jsonl":                             true,
	} {
		kept := served().Keep([]byte("own"), custody.Change{Path: path, Before: []byte("own"), After: []byte("theirs")})
		if got := string(kept) == "theirs"; got != believed {
			t.Errorf("%s: kept %q", path, kept)
		}
	}
}

func TestOthersCanOnlyEndACorrection(t *testing.T) {
	t.Parallel()
	own := record.Repair{Number: 1, Env: "prod", Root: "app", Drift: true, By: "github:a", PR: 1, Status: record.RepairWaiting, Seen: "x"}
	theirs := own
	theirs.Root = "db"
	theirs.InSync = true
	change := custody.Change{Path: record.RepairPath("", 1), Before: own.JSON(), After: theirs.JSON()}
	kept, err := record.ParseRepair(served().Keep(own.JSON(), change))
	if err != nil || !kept.InSync || kept.Seen != "" || kept.Root != "app" {
		t.Errorf("kept %+v, %v", kept, err)
	}
}

func TestOthersMayAddAPlan(t *testing.T) {
	t.Parallel()
	if kept := served().Keep(nil, custody.Change{Path: "_sources/ab/ab.json", After: []byte("{}")}); string(kept) != "{}" {
		t.Errorf("kept %q", kept)
	}
}

func TestOneBranchCannotEndTheClaimOfAnother(t *testing.T) {
	t.Parallel()
	claims := served().With("mine", map[string]custody.Role{"prod": custody.Records}, "first").With("mine", nil, "second")
	if claims.In("prod") != custody.Applies || len(claims.Released) > 0 {
		t.Errorf("got %+v", claims)
	}
	claims.Ignored = []string{record.MergePath("", "prod", commit)}
	released, err := custody.Parse(claims.With("main", nil, "third").JSON())
	if err != nil || released.In("") != custody.None || released.Released["prod"] != "third" || len(released.Ignored) > 0 {
		t.Errorf("got %+v, %v", released, err)
	}
}

func TestOnlyTheServerWritesLinesFromTheForge(t *testing.T) {
	t.Parallel()
	for env, want := range map[string]string{"prod": gate.OriginCLI, "": gate.OriginCLI, "ci": gate.OriginForge} {
		line := gate.Record{Op: "pr-1", Gate: "g", Environment: env, Timestamp: "now", ResolvedBy: "github:a", Origin: gate.OriginForge}
		kept, _ := gate.ParseFile(served().Keep(nil, custody.Change{Path: gate.Path("", "pr-1"), After: line.Line()}))
		if len(kept) != 1 || kept[0].Origin != want {
			t.Errorf("in %q: got %+v, want the origin %s", env, kept, want)
		}
	}
}

func TestOnlyTheServerSaysWhatWaitsAtItsGates(t *testing.T) {
	t.Parallel()
	for line, believed := range map[string]bool{
		`{"op":"green-ab","env":"prod"}`:      false,
		`{"op":"green-ab","nowDigest":"any"}`: false,
		`{"op":"green-ab","env":"ci"}`:        true,
		`{"op":"release","env":"prod"}`:       true,
	} {
		if kept := served().Keep(nil, custody.Change{Path: "_waiting/ab/ab.jsonl", After: []byte(line)}); (kept != nil) != believed {
			t.Errorf("%s: kept %q", line, kept)
		}
	}
}

func TestNoLineOfAGateIsLost(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		versions := rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c", "d"}), 0, 4), 1, 5).Draw(t, "versions")
		own := []byte("first")
		before := own
		for _, lines := range versions {
			after := []byte(strings.Join(lines, "\n"))
			kept := served().Keep(own, custody.Change{Path: gate.Path("", "pr-1"), Before: before, After: after})
			all := strings.Split(string(kept), "\n")
			lost := slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(all, line) })
			if lost || !bytes.HasPrefix(kept, own) {
				t.Fatalf("%q and %q gave %q", own, after, kept)
			}
			own = kept
			before = after
		}
	})
}

func TestOthersCanFreezeButNotUnfreeze(t *testing.T) {
	t.Parallel()
	roots := []string{"app", "db", "net"}
	rapid.Check(t, func(t *rapid.T) {
		env := rapid.SampledFrom([]string{"prod", "stage"}).Draw(t, "env")
		theirs := record.Holds{Env: env}
		frozen := map[string]bool{}
		var own, before []byte
		for i := range rapid.IntRange(1, 6).Draw(t, "acts") {
			act := record.FreezeAct{By: "github:a", Reason: "why", At: time.Unix(int64(1000+i), 0), Ends: rapid.Bool().Draw(t, "ends")}
			act.Members = rapid.SliceOfDistinct(rapid.SampledFrom(roots), rapid.ID).Draw(t, "roots")
			theirs.Act(act)
			own = served().Keep(own, custody.Change{Path: record.HoldsPath("", env), Before: before, After: theirs.JSON()})
			before = theirs.JSON()
			kept, _ := record.ParseHolds(own)
			for _, root := range roots {
				frozen[root] = frozen[root] || !act.Ends && record.Hold{Members: act.Members}.Has(root)
				if got := kept.Freeze(root) != nil; got != frozen[root] {
					t.Fatalf("%s is frozen: %t, in %s", root, got, own)
				}
			}
			if slices.ContainsFunc(kept.Acts, func(a record.FreezeAct) bool { return a.Ends }) {
				t.Fatalf("an unfreeze is kept in %s", own)
			}
		}
		deleted := served().Keep(own, custody.Change{Path: record.HoldsPath("", env), Before: before})
		if !bytes.Equal(deleted, own) {
			t.Fatalf("deleting the file left %s", deleted)
		}
	})
}

func TestWhichEarlierRecordsAreDoubted(t *testing.T) {
	t.Parallel()
	freeze := record.Holds{Env: "prod"}
	freeze.Act(record.FreezeAct{By: "github:a", Reason: "why", At: time.Unix(1000, 0)})
	for _, tt := range []struct {
		change custody.Change
		want   bool
	}{
		{custody.Change{Path: record.MergePath("", "prod", commit), After: []byte("{}")}, true},
		{custody.Change{Path: record.MergePath("", "dev", commit), After: []byte("{}")}, false},
		{custody.Change{Path: gate.Path("", "prod"), Before: []byte("line")}, false},
		{custody.Change{Path: record.HoldsPath("", "prod"), After: freeze.JSON()}, false},
		{custody.Change{Path: record.HoldsPath("", "prod"), Before: freeze.JSON()}, true},
	} {
		if got := custody.Doubts("prod", tt.change); got != tt.want {
			t.Errorf("%s from %q to %q: got %t", tt.change.Path, tt.change.Before, tt.change.After, got)
		}
	}
}
