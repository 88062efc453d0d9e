package record_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/record"
)

const artifact = "sha256:1fa77cc2ae4f64b25382f00ebcf74210c66068d22785dbd5192eac122050ab1e"

func releaseOf(component, at string) record.Release {
	return record.Release{
		Component: component, Env: "prod", Digest: artifact, GitSHA: "c0ffee", RunID: "17", Timestamp: at, Actor: "github:alice",
		Origin: record.ReleaseOrigin{Forge: "github", Repo: "acme/estate"},
	}
}

func TestALineIsOneSortedObjectAndReadsBack(t *testing.T) {
	t.Parallel()
	r := releaseOf("web", "2026-11-30T10:00:00.000Z")
	want := `{"actor":"github:alice","component":"web","digest":"` + artifact + `","env":"prod","gitSha":"c0ffee",` +
		`"runId":"17","runOrigin":{"forge":"github","repo":"acme/estate"},"timestamp":"2026-11-30T10:00:00.000Z","version":1}`
	if diff := cmp.Diff(want, string(r.Line())); diff != "" {
		t.Error(diff)
	}
	back, skipped := record.ParseReleases(r.Line())
	if diff := cmp.Diff([]record.Release{r}, back); diff != "" || skipped != 0 {
		t.Errorf("skipped %d: %s", skipped, diff)
	}
}

func TestALineThatLacksAFieldIsSkippedAndCounted(t *testing.T) {
	t.Parallel()
	whole := string(releaseOf("web", "2026-11-30T10:00:00.000Z").Line())
	lines := []string{whole, "", "not json", "[]", strings.Replace(whole, `"c0ffee"`, `""`, 1), strings.Replace(whole, `"17"`, `17`, 1)}
	records, skipped := record.ParseReleases([]byte(strings.Join(lines, "\n")))
	if len(records) != 1 || skipped != 4 {
		t.Errorf("%d records, %d skipped", len(records), skipped)
	}
}

func TestTheLatestIsTheHighestTimestampAndOfEqualOnesTheLaterLine(t *testing.T) {
	t.Parallel()
	first, later := releaseOf("web", "2026-11-30T10:00:00.000Z"), releaseOf("web", "2026-11-30T11:00:00.000Z")
	again := later
	again.RunID = "18"
	got := record.LatestReleases([]record.Release{later, again, first, releaseOf("api", "2026-11-01T00:00:00.000Z")})
	want := map[string]record.Release{"web": again, "api": releaseOf("api", "2026-11-01T00:00:00.000Z")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestARecordThatNoReaderTakesIsRefused(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*record.Release){
		"no actor":     func(r *record.Release) { r.Actor = "" },
		"no commit":    func(r *record.Release) { r.GitSHA = "" },
		"short digest": func(r *record.Release) { r.Digest = "sha256:1fa7" },
	} {
		r := releaseOf("web", "2026-11-30T10:00:00.000Z")
		change(&r)
		if r.Check() == nil {
			t.Errorf("%s: taken", name)
		}
	}
	if err := releaseOf("web", "2026-11-30T10:00:00.000Z").Check(); err != nil {
		t.Error(err)
	}
}

func TestAnEnvironmentKeepsItsReleasesInItsOwnFolder(t *testing.T) {
	t.Parallel()
	for env, want := range map[string]string{
		"prod": "_members/dns/prod/releases.jsonl", "a/b": "_members/dns/a%2Fb/releases.jsonl",
		"..": "", "_gates": "", "": "",
	} {
		got, err := record.ReleasesPath("_members/dns/", env)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", env, got, err)
		}
	}
}
