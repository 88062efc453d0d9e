package httpd

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func day(n int) string { return fmt.Sprintf("2026-02-%02dT10:00:00.000Z", n) }

func did(action, address string, pulls ...int) record.ResourceChange {
	return record.ResourceChange{Action: action, Address: address, Pulls: pulls, Approvers: []string{"alice"}}
}

func appliedIn(root string, changes ...record.ResourceChange) []record.RootChanges {
	return []record.RootChanges{{Root: root, Outcome: record.OutcomeApplied, Resources: changes}}
}

// record adds runs of prod to the ledger.
func (s *site) record(remote string, runs ...record.Changes) {
	files := map[string][]byte{}
	for _, run := range runs {
		run.Env = "prod"
		files[record.ChangesPath("", "prod", run.Commit, run.Timestamp)] = run.JSON()
	}
	gittest.Write(s.t, remote, gittest.Commit{Branch: ledger.Branch, Files: files})
}

// planOf has an entry of net for each "ACTION ADDRESS".
func planOf(t *testing.T, entries ...string) *changeset.Document {
	t.Helper()
	planned, err := digest.Parse("jcs1-sha256:" + strings.Repeat("ab", 32))
	must(t, err)
	part := stagetest.PlannedPart("net")
	part.Member.PlanDigest = &planned
	for _, text := range entries {
		action, address, _ := strings.Cut(text, " ")
		part.Entries = append(part.Entries, changeset.Entry{Member: "net", Lexicon: "terraform", Planner: "terraform", Address: address, Type: "t", Action: changeset.Action(action)})
	}
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	must(t, err)
	return doc
}

const longAddress = `module.network["europe-west-1"].module.private_subnets.aws_route_table_association.private["a-long-key"]`

// newChangedSite has #1 applied in net, a failure of #2 in db, a direct push to app, a drift correction, and a
// run that failed before its first change.
func newChangedSite(t *testing.T) (_ *site, remote string) {
	t.Helper()
	s := newSite(t, engine.GitHub)
	s.seed(1, "infra", report.Failed)
	remote, merges := s.declare(nil, "net", "db net", "app db net")
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{
		"roots/net/main.tf": []byte("output \"id\" {\n  value = \"a-value\"\n}\noutput \"subnets\" {\n  value = []\n}\n"),
	}})
	merges[1].Authors = []string{"github@" + s.instance.Host + ":bob"}
	merges[2].PR = nil
	merges[2].Authors = []string{"github@" + s.instance.Host + ":eve"}
	doc := planOf(t, "no-op aws_vpc.adopted", "delete aws_subnet.old", "create aws_subnet.new", "create "+longAddress)
	applied := record.Apply{Env: "prod", Commit: merges[0].Commit, Base: merges[0].Base, Digest: doc.Digest, Via: record.ViaMerges, Timestamp: "2026-02-01T10:05:00.000Z"}
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{
		record.MergePath("", "prod", merges[1].Commit): merges[1].JSON(),
		record.MergePath("", "prod", merges[2].Commit): merges[2].JSON(),
		record.AppliesPath("", "prod", applied.Commit): applied.JSON(),
		record.DocumentPath("", doc.Digest):            doc.JSON(),
	}})
	failed := func(outcomes ...record.Outcome) []record.RootChanges {
		root := record.RootChanges{Root: "db", Outcome: record.OutcomeFailed}
		for i, outcome := range outcomes {
			root.Resources = append(root.Resources, did("create", fmt.Sprintf("aws_db.main[%d]", i), 2))
			root.Resources[i].Outcome = outcome
		}
		return []record.RootChanges{root}
	}
	s.record(remote,
		record.Changes{Commit: merges[0].Commit, Timestamp: day(1), Roots: appliedIn("net", did("create", "aws_subnet.new", 1), did("delete", "aws_subnet.old", 1), did("create", longAddress, 1))},
		record.Changes{Commit: merges[1].Commit, Timestamp: day(2), Roots: failed(record.OutcomeApplied, record.OutcomeFailed, record.OutcomeNotStarted)},
		record.Changes{Commit: merges[2].Commit, Timestamp: day(3), Roots: appliedIn("app", did("update", "=cmd.a"))},
		record.Changes{Commit: merges[0].Commit, Timestamp: day(4), Cause: record.ForDrift, Roots: appliedIn("net", did("update", "aws_subnet.new"))},
		record.Changes{Commit: merges[2].Commit, Timestamp: day(5), Roots: failed(record.OutcomeNotStarted)},
	)
	return s, remote
}

// wantRows matches each row of the page's first table with a pattern.
func (r response) wantRows(t *testing.T, patterns ...string) {
	t.Helper()
	table, _, _ := strings.Cut(r.body, "</table>")
	rows := strings.Split(table, "<tr><td")[1:]
	if len(rows) != len(patterns) {
		t.Fatalf("%s: %d rows, want %d:\n%s", r.path, len(rows), len(patterns), r.body)
	}
	for i, row := range rows {
		if (response{body: row}).find("(?s)("+patterns[i]+")") == "" {
			t.Errorf("%s: row %d does not match %s:\n%s", r.path, i, patterns[i], row)
		}
	}
}

func TestChangesSayWhoWroteAndApprovedWhat(t *testing.T) {
	t.Parallel()
	s, _ := newChangedSite(t)
	v := s.operator()
	v.get("/changes").wantRows(t,
		`2026-02-04.*Drift correction.*prod.*acme/infra.*net.*>alice<.*>applied<.*1 updated`,
		`Direct push.*app.*>eve<.*>applied<.*Another part of this run did not finish`,
		`#2.*db.*>bob<.*failed, partly applied.*1 created.*Possibly 1 created`,
		`#1 Title.*>carol<.*>alice<.*>applied<.*"lost">1 destroyed</strong>, 2 created.*<details>.*destroy</span> <code>aws_subnet.old`,
	)
	for filter, want := range map[string][]string{
		"repo=&env=&from=&to=&q=%232":   {"#2"},
		"q=CAROL+subnet.old":            {"1 of 3 match"},
		"q=app":                         {"Direct push"},
		"q=eat":                         nil,
		"q=partly+create":               {"#2"},
		"q=applied+destroy":             {"1 of 3 match"},
		"q=eve":                         {"Direct push"},
		"q=net&env=prod":                {"Drift", "#1"},
		"from=2026-02-02&to=2026-02-03": {"Direct push", "#2"},
		"q=aws_db.main%5B2%5D":          nil,
		"to=2026-02-01&repo=" + s.repoKeyOf(t, 0): {"#1"},
	} {
		v.get("/changes?"+filter).wantRows(t, want...)
	}
	v.get("/audit").want(t, http.StatusOK, `<a href="/changes">Changes</a> has`)
}

func TestARemovedRootKeepsItsHistory(t *testing.T) {
	t.Parallel()
	s, remote := newChangedSite(t)
	s.record(remote, record.Changes{Commit: strings.Repeat("a", 40), Timestamp: day(6), Roots: appliedIn("old", did("create", "aws_a.one", 1), did("delete", "aws_b.two", 1))})
	v, page := s.operator(), "/root?env=prod&repo="+s.repoKeyOf(t, 0)+"&name="
	v.get(page+"old").want(t, http.StatusOK, "no longer declares this root in prod")
	v.get(page+"old").wantRows(t, "destroy.*aws_b.two.*#1", "create.*aws_a.one")
	v.get(page+"old&q=aws_a.one").wantRows(t, "aws_a.one")
	v.get(page+"never").want(t, http.StatusNotFound, "")
}

func (s *site) repoKeyOf(t *testing.T, index int) string {
	t.Helper()
	repos, err := s.server.Repos.List(t.Context())
	must(t, err)
	return url.QueryEscape(repos[index].Key())
}

func TestABadFilterOfChangesIsRefused(t *testing.T) {
	t.Parallel()
	s, _ := newChangedSite(t)
	for filter, want := range map[string]string{
		"from=yesterday": "is not a date", "to=2026-02-30": "is not a date", "from=2026-02-02&to=2026-02-01": "is after",
		"env=prd": "Choose one of: prod.", "repo=other": "does not exist", "author=bob": "There is no filter", "env=prod&env=dev": "more than once",
		"page=0": "not a number", "page=2": "page", "q=%zz": "not properly encoded",
	} {
		for _, path := range []string{"/changes?", "/changes.csv?"} {
			got := s.operator().get(path + filter)
			got.want(t, http.StatusBadRequest, want)
			got.wantRows(t)
		}
	}
	s.seed(2, "other", report.Failed)
	s.permissions["bob other"] = forges.Read
	s.signedIn("bob").get("/changes.csv?repo="+s.repoKeyOf(t, 0)).want(t, http.StatusBadRequest, "cannot read it")
}

func downloaded(t *testing.T, got response) [][]string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(got.body)).ReadAll()
	must(t, err)
	return rows[1:]
}

func TestTheDownloadHasEveryMatchingResource(t *testing.T) {
	t.Parallel()
	s, remote := newChangedSite(t)
	v := s.operator()
	var got []string
	for _, row := range downloaded(t, v.get("/changes.csv?from=2026-02-02")) {
		got = append(got, strings.Join(append(append(row[4:9:9], row[11:13]...), row[14:16]...), "|"))
	}
	want := []string{
		"net|aws_subnet.new|update|drift correction|||alice|true|applied",
		"app|'=cmd.a|update|direct push||eve|alice|false|applied",
		"db|aws_db.main[0]|create|pull request|2|bob|alice|false|applied",
		"db|aws_db.main[1]|create|pull request|2|bob|alice|false|failed",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	var runs []record.Changes
	for i := range pageSize + 1 {
		runs = append(runs, record.Changes{Commit: fmt.Sprintf("%040d", i), Timestamp: day(9), Roots: appliedIn("net", did("create", "many.a"), did("create", "other.b"))})
	}
	s.record(remote, runs...)
	first := v.get("/changes?q=many")
	second := v.get(first.find(`href="([^"]+)">Older`))
	second.wantRows(t, "many.a")
	if n := len(downloaded(t, v.get(second.find(`href="([^"]+)">Download`)))); n != pageSize+1 {
		t.Errorf("downloaded %d rows, want %d", n, pageSize+1)
	}
}

func TestMissingChangesAreReported(t *testing.T) {
	t.Parallel()
	s, remote := newChangedSite(t)
	v := s.operator()
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": []byte("{")}})
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{record.ChangesPath("", "prod", "ab", "x"): []byte("{")}})
	v.get("/changes").want(t, http.StatusOK, "ab-x.json")
	v.get("/changes").want(t, http.StatusOK, "4 changes")
	v.get("/changes.csv").want(t, http.StatusOK, ",warning,")

	broken := s.seed(2, "other", report.Failed)
	open := s.server.Roots.Open
	s.server.Roots.Open = func(ctx context.Context, key string) (*repository.Client, error) {
		if key == broken.Key() {
			return nil, errors.New("the disk is full")
		}
		return open(ctx, key)
	}
	v.get("/changes").want(t, http.StatusOK, "Cannot read acme/other")
	v.get("/changes").want(t, http.StatusOK, "4 changes")
	v.get("/changes.csv").want(t, http.StatusServiceUnavailable, "Cannot read acme/other")
	v.get("/changes.csv?repo="+s.repoKeyOf(t, 0)).want(t, http.StatusOK, "aws_subnet.old")

	must(t, os.RemoveAll(remote)) // without its remote, the clone may be stale
	v.get("/changes.csv?repo="+s.repoKeyOf(t, 0)).want(t, http.StatusServiceUnavailable, "Cannot read acme/infra")

	alice := s.signedIn("alice")
	s.locked(func() { s.forgeErr = errors.New("status 502") })
	s.advance(signin.PermissionAge)
	alice.get("/changes").want(t, http.StatusOK, "did not confirm your access")
	alice.get("/changes.csv").want(t, http.StatusServiceUnavailable, "did not confirm your access")
}

func TestNoCellIsAFormula(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@a": "'@a", " =1": "' =1", "a;=1": "a;'=1", "a-b = c": "a-b = c", "": "",
	} {
		if got := cell(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	if got := cell("\u202e ghp_" + strings.Repeat("a1B2", 9)); strings.Contains(got, "a1B2") || strings.Contains(got, "\u202e") {
		t.Errorf("got %q", got)
	}
}
