package storage_test

import (
	"bytes"
	"compress/gzip"
	"database/sql"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/sql/sqltest"
)

const fixtures = "../../../../cmd/chant/testdata/released"

var releasedDatabases = []struct {
	release, file string
	schema        int
}{
	{"e5b3fd1", "chant.db.gz", 14},
	{"ec6d493", "ec6d493/chant.db.gz", 17},
	{"7da1af66", "7da1af66/chant.db.gz", 17},
	{"ff5245b1", "ff5245b1/chant.db.gz", 17},
	{"fe3da051", "fe3da051/chant.db.gz", 18},
	{"8deae10d", "8deae10d/chant.db.gz", 19},
	{"8deae10d server", "8deae10d/server/chant.db.gz", 19},
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func unpacked(t *testing.T, file string) string {
	t.Helper()
	packed, err := os.ReadFile(filepath.Join(fixtures, file))
	noError(t, err)
	r, err := gzip.NewReader(bytes.NewReader(packed))
	noError(t, err)
	data, err := io.ReadAll(r)
	noError(t, err)
	path := filepath.Join(t.TempDir(), "chant.db")
	noError(t, os.WriteFile(path, data, 0o600))
	return path
}

// column returns the results of a query, which must have some.
func column[T any](t *testing.T, db *sql.DB, query string) (values []T) {
	t.Helper()
	rows, err := db.Query(query)
	noError(t, err)
	for rows.Next() {
		var v T
		noError(t, rows.Scan(&v))
		values = append(values, v)
	}
	noError(t, rows.Err())
	if len(values) == 0 {
		t.Fatalf("no rows: %s", query)
	}
	return values
}

func TestReleasedDatabaseOpensWhole(t *testing.T) {
	t.Parallel()
	for _, db := range releasedDatabases {
		t.Run(db.release, func(t *testing.T) {
			t.Parallel()
			opensWhole(t, db.file, db.schema)
		})
	}
}

func opensWhole(t *testing.T, file string, schema int) {
	t.Helper()
	upgraded := unpacked(t, file)
	f := storage.New(sqltest.OpenAt(t, upgraded), time.Now)
	old, err := sql.Open("sqlite", unpacked(t, file))
	noError(t, err)
	defer old.Close()
	old.SetMaxOpenConns(1) // ATTACH applies to one connection
	_, err = old.Exec("ATTACH ? AS upgraded", upgraded)
	noError(t, err)
	if got := column[int](t, old, "SELECT max(version_id) FROM goose_db_version")[0]; got != schema {
		t.Fatalf("the fixture has schema %d, want %d", got, schema)
	}
	for _, table := range column[string](t, old, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'") {
		columns := column[string](t, old, `SELECT group_concat('[' || name || ']') FROM pragma_table_info('`+table+`', 'main')`)[0]
		if table == "plans" { // created_at has taken the place of finished_at
			columns = strings.NewReplacer("[status],", "", "[error],", "", "[finished_at],", "").Replace(columns)
		}
		query := fmt.Sprintf("SELECT count(*) FROM (SELECT %[1]s FROM main.%[2]s EXCEPT SELECT %[1]s FROM upgraded.%[2]s)", columns, table)
		if lost := column[int](t, old, query)[0]; lost > 0 {
			t.Errorf("the upgrade lost or changed %d rows of %s", lost, table)
		}
	}
	for _, id := range column[int64](t, old, "SELECT id FROM plans") {
		row, plan, err := f.Plan(t.Context(), id)
		noError(t, err)
		finished := column[int64](t, old, fmt.Sprint("SELECT finished_at FROM main.plans WHERE status = 'done' AND error = '' AND id = ", id))[0]
		if plan.PlannedAt.UnixMilli() != finished {
			t.Errorf("plan %d is of %v, want %v", id, plan.PlannedAt, time.UnixMilli(finished))
		}
		testenv.ReadWhole(t, row.Report, plan.Report)
		testenv.ReadWhole(t, row.Document, plan.Document)
	}
	for _, id := range column[int64](t, old, "SELECT id FROM runs") {
		row, err := f.Runs.Get(t.Context(), id)
		noError(t, err)
		run, err := f.Run(t.Context(), id)
		noError(t, err)
		if a := run.Apply; a.Policy.Env.Name != a.Report.Env || a.Policy.Env.Gate != a.Report.Gate || a.Op != a.Report.Op {
			t.Errorf("run %d: its state does not have the environment, gate and op of its report", id)
		}
		testenv.ReadWhole(t, row.State, withoutVersion(run.Apply))
	}
}

func TestReleasedPlanOfOpenPullRequestIsFound(t *testing.T) {
	t.Parallel()
	for _, db := range releasedDatabases[1:] { // the oldest release's database has no open pull request
		t.Run(db.release, func(t *testing.T) {
			t.Parallel()
			findsOpenPlan(t, db.file)
		})
	}
}

func findsOpenPlan(t *testing.T, file string) {
	t.Helper()
	f := storage.New(sqltest.OpenAt(t, unpacked(t, file)), time.Now)
	old, err := sql.Open("sqlite", unpacked(t, file))
	noError(t, err)
	defer old.Close()
	var (
		repo                     = engine.Repo{Instance: engine.Instance{Kind: engine.GitHub}}
		number                   int
		head, env, digest, shown string
	)
	const query = `SELECT replace(instance, 'github:', ''), forge_id, number, head, env, digest, CAST(sources AS TEXT) -> 'shown'
		FROM plans JOIN repos ON repos.key = plans.repo_key JOIN subjects s ON s.kind = 'pull' AND s.name = number
		WHERE s.open AND digest != '' ORDER BY plans.id DESC`
	noError(t, old.QueryRow(query).Scan(&repo.Instance.Host, &repo.ID, &number, &head, &env, &digest, &shown))

	plan, found, err := f.PullPlan(t.Context(), repo, number, head, env, "")
	noError(t, err)
	if !found {
		t.Fatalf("found no plan of #%d", number)
	}
	if got := fmt.Sprint(plan.Document.Digest); got != digest {
		t.Errorf("the plan has digest %s, want %s", got, digest)
	}
	testenv.ReadWhole(t, []byte(shown), plan.Shown)
}

type oldPass struct {
	*applying.Pass
	Asked      *applying.Opened `json:"asked"`
	Component  string           `json:"component"`
	Code       gate.Code        `json:"reasonCode"`
	Closed     string           `json:"closed"`
	Missing    []gate.Need      `json:"missing"`
	Unenforced []string         `json:"unenforced"`
}

type oldApply struct {
	*applying.Apply
	Code           gate.Code   `json:"reasonCode"`
	Closed         string      `json:"closed"`
	Missing        []gate.Need `json:"missing"`
	Later          []oldPass   `json:"later"`
	ComponentGates []oldPass   `json:"componentGates"`
	RootGates      []oldPass   `json:"rootGates"`
}

// withoutVersion puts an apply's gates back where the format without a version has them. That shows that the
// conversion loses nothing.
func withoutVersion(a *applying.Apply) oldApply {
	main := a.Gates.Main()
	old := oldApply{Apply: a, Code: main.Code, Closed: main.Reason, Missing: main.Missing}
	for _, p := range a.Later {
		old.Later = append(old.Later, oldPass{Pass: p})
	}
	for _, g := range a.Gates {
		asked := &applying.Opened{Op: g.Op, Base: g.Base, Gate: g.Name, Digest: g.Digest}
		p := oldPass{Asked: asked, Component: g.Component, Code: g.Code, Closed: g.Reason, Missing: g.Missing, Unenforced: g.Unenforced}
		if g.Part != nil {
			p.Pass = &applying.Pass{Set: g.Part.Set, ApprovedBy: g.Approval.By}
			if g.State == applygates.Open {
				p.Opened = []applying.Opened{{Gate: g.Name, Digest: g.Approval.Digest, Sources: g.Approval.Sources}}
			}
		}
		switch g.Kind {
		case applygates.Round, applygates.Wave:
			p.Pass = a.Later[g.Later-1]
			old.Later[g.Later-1] = p
		case applygates.Component:
			old.ComponentGates = append(old.ComponentGates, p)
		case applygates.Root:
			old.RootGates = append(old.RootGates, p)
		}
	}
	return old
}
