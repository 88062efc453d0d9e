//go:build e2e || soak

package terraform

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
)

// s3Group is the group of net and app, with their states in a bucket of their own.
type s3Group struct {
	*site

	moto   *testenv.Moto
	name   string // of the bucket and the lock table
	target engine.GroupTarget
	// intercept sees each request before moto does.
	intercept atomic.Pointer[func(*http.Request)]
}

func newS3Group(t *testing.T, moto *testenv.Moto, name, lock string) *s3Group {
	t.Helper()
	moto.Bucket(t, name)
	moto.LockTable(t, name)
	files := groupRoots()
	for file, content := range files {
		files[file] = strings.Replace(content, `backend "local"`, `backend "s3"`, 1)
	}
	s := &s3Group{site: newSite(t, files), moto: moto, name: name}
	address, err := url.Parse(moto.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(address)
		if f := s.intercept.Load(); f != nil {
			(*f)(r.Out)
		}
	}})
	t.Cleanup(proxy.Close)
	s.target = s.netAndApp()
	for i := range s.target.Members {
		m := &s.target.Members[i].Target
		m.Root.BackendConfig = map[string]string{"bucket": name, "key": m.Member, "use_path_style": "true"}
		if lock != "" {
			m.Root.BackendConfig[lock] = map[string]string{"use_lockfile": "true", "dynamodb_table": name}[lock]
		}
		for _, pair := range moto.Env() {
			m.Credentials = append(m.Credentials, strings.Replace(pair, moto.URL, proxy.URL, 1))
		}
	}
	return s
}

func (s *s3Group) locks() int {
	_, objects := s.moto.S3(s.t, http.MethodGet, s.name, "")
	items := s.moto.Call(s.t, "dynamodb", "DynamoDB_20120810.Scan", `{"TableName":"`+s.name+`"}`)
	return strings.Count(string(objects), ".tflock</Key>") + strings.Count(string(items), `"Info":`)
}

// wantRecovered checks that each state has its own resources and is unlocked.
func (s *s3Group) wantRecovered(g *Grouper, p engine.PlannedGroup) {
	s.t.Helper()
	out, found, err := g.RecoverGroup(s.t.Context(), p)
	if err != nil || !found || statuses(out) != "net applied, app applied" || s.locks() != 0 {
		s.t.Fatalf("recovered %+v, %v, %v, with %d locks left", out, found, err, s.locks())
	}
	for i, values := range []string{`{}`, `{"net":"10.0.0.0/8"}`} {
		if p := s.alone(s.target.Members[i], values); !p.NoChanges {
			s.t.Errorf("%s alone: %v", p.Target.Member, entries(p))
		}
	}
}

func TestGroupsOnS3(t *testing.T) {
	t.Parallel()
	moto := testenv.StartMoto(t)
	locks := []string{"use_lockfile"}
	if testenv.Soak {
		locks = append(locks, "dynamodb_table")
	}
	for _, lock := range locks {
		t.Run("killed during a push with "+lock, func(t *testing.T) {
			t.Parallel()
			s := newS3Group(t, moto, strings.ReplaceAll(lock, "_", "-"), lock)
			g := s.grouper()
			p := s.planGroup(g, s.target)
			server := s.groupServer(p, "", 0)
			// The last request of net's push: the object, or its checksum.
			var pushing atomic.Bool
			s.intercept.Store(new(func(r *http.Request) {
				object := r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/net")
				if pushing.Swap(object) || object && lock == "use_lockfile" {
					s.intercept.Store(nil)
					_ = server.Process.Kill()
					time.Sleep(time.Second) // a push that dies with the server cancels this request
				}
			}))
			killed(t, server)
			if n := s.locks(); n != 2 {
				t.Errorf("%d states are locked after the kill, want 2", n)
			}
			s.wantRecovered(g, p)
			if items := moto.Call(t, "dynamodb", "DynamoDB_20120810.Scan", `{"TableName":"`+s.name+`"}`); lock == "dynamodb_table" && !strings.Contains(string(items), "/net-md5") {
				t.Errorf("the checksum of net was not stored: %s", items)
			}
		})
	}
	t.Run("no lock", func(t *testing.T) {
		t.Parallel()
		s := newS3Group(t, moto, "unlocked", "")
		p, err := s.grouper().PlanGroup(t.Context(), s.target, nil)
		if err != nil || len(p.Fallbacks) != 2 || p.Fallbacks[0].Kind != report.FallbackBackend {
			t.Errorf("got %+v, %v", p.Fallbacks, err)
		}
	})
	if !testenv.Soak {
		return
	}
	t.Run("every process killed between two pushes", func(t *testing.T) {
		t.Parallel()
		s := newS3Group(t, moto, "power", "use_lockfile")
		g := s.grouper(func(c *Config) { c.LockTimeout = time.Millisecond })
		p := s.planGroup(g, s.target)
		killed(t, s.groupServer(p, group.StepPushed, 0))
		pids := processesOf(t, p.Target.RunDir)
		for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
			for _, pid := range pids {
				_ = syscall.Kill(pid, signal)
			}
		}
		if _, _, err := g.RecoverGroup(t.Context(), p); err == nil || !strings.Contains(err.Error(), "force-unlock") {
			t.Fatalf("recovery with the locks left behind gave %v", err)
		}
		for _, key := range []string{"net", "app"} {
			moto.S3(t, http.MethodDelete, "power/"+key+".tflock", "")
		}
		s.wantRecovered(g, p)
	})
	t.Run("a store that ignores conditional writes", func(t *testing.T) {
		t.Parallel()
		s := newS3Group(t, moto, "lenient", "use_lockfile")
		s.intercept.Store(new(func(r *http.Request) { r.Header.Del("If-None-Match") }))
		g := s.grouper()
		_, err := g.ApplyGroup(t.Context(), s.planGroup(g, s.target), nil)
		if status, _ := moto.S3(t, http.MethodGet, "lenient/net", ""); err == nil || !strings.Contains(err.Error(), "two processes") || status != http.StatusNotFound {
			t.Errorf("got %v, and status %d for the state", err, status)
		}
	})
}
