package stage

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

const leaseRef = "refs/chant/lease/ci-apply/prod"

// leased is a shared lease on a remote that counts pushes.
type leased struct {
	SharedLease

	t      *testing.T
	remote string
	server *gittest.Server
	client *repository.Client
}

func newLeased(t *testing.T) *leased {
	t.Helper()
	l := &leased{t: t, remote: gittest.Bare(t)}
	l.server = gittest.Serve(t, l.remote)
	clone, err := git.Open(t.Context(), filepath.Join(t.TempDir(), "clone.git"), l.server.URL, git.Auth{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	l.client = &repository.Client{Clone: clone, Ledger: ledger.Open(clone, time.Now), Leases: lease.Open(clone, "a:1:0", lease.SystemClock())}
	return l
}

func (l *leased) with(do func(*lease.Lease)) {
	l.t.Helper()
	if err := l.With(l.t.Context(), l.client, "prod", "", func(held *lease.Lease) error { do(held); return nil }); err != nil {
		l.t.Fatal(err)
	}
}

// writeLast writes a file, and checks that the remote has it.
func (l *leased) writeLast(name string) {
	l.t.Helper()
	written, err := l.WriteLast(l.t.Context(), l.client.Ledger, "Record", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: name, Content: []byte("x")}}, nil
	})
	if err := repository.Pushed(written, err); err != nil {
		l.t.Fatal(err)
	}
	gittest.Run(l.t, l.remote, "cat-file", "-e", ledger.Branch+":"+name)
}

func (l *leased) onRemote() string {
	return strings.TrimSpace(gittest.Run(l.t, l.remote, "for-each-ref", "--format=%(objectname)", leaseRef))
}

func TestTheLastWriteReleasesTheLease(t *testing.T) {
	t.Parallel()
	l := newLeased(t)
	l.with(func(*lease.Lease) {
		if l.writeLast("a"); l.onRemote() != "" {
			t.Error("the lease is still held after the last write")
		}
	})
	if got := l.server.Requests("service=git-receive-pack"); got != 2 {
		t.Errorf("%d pushes, want one to take the lease and one for the rest", got)
	}
}

func TestTheLastWriteLeavesASharedLease(t *testing.T) {
	t.Parallel()
	l := newLeased(t)
	l.with(func(held *lease.Lease) {
		l.with(func(*lease.Lease) { l.writeLast("a") })
		if l.onRemote() == "" || held.Live() != nil {
			t.Error("the lease was released under a running apply")
		}
	})
	if l.onRemote() != "" {
		t.Error("the lease was not released")
	}
}

func TestAnApplyJoinsAfterTheLastWrite(t *testing.T) {
	t.Parallel()
	l := newLeased(t)
	l.with(func(*lease.Lease) {
		l.writeLast("a")
		l.with(func(held *lease.Lease) {
			if l.onRemote() == "" || held.Live() != nil {
				t.Error("the second apply has no lease")
			}
		})
	})
	if l.onRemote() != "" {
		t.Error("the second lease was not released")
	}
}

func TestTheLastWriteLeavesTheLeaseOfAnotherHolder(t *testing.T) {
	t.Parallel()
	l := newLeased(t)
	other := gittest.Write(t, l.remote, gittest.Commit{Branch: "other", Files: map[string][]byte{"x": gittest.Text("x")}})
	l.with(func(held *lease.Lease) {
		gittest.Run(t, l.remote, "update-ref", leaseRef, other)
		if err := l.client.Clone.Fetch(t.Context(), held.Refspec()); err != nil {
			t.Fatal(err)
		}
		l.writeLast("a")
		if held.Verify(t.Context()) == nil {
			t.Error("a lease that was taken over is valid")
		}
	})
	if got := l.onRemote(); got != other {
		t.Errorf("the other holder's lease is %q, want %s", got, other)
	}
}

func TestTheLastWriteSurvivesALostAnswer(t *testing.T) {
	t.Parallel()
	l := newLeased(t)
	l.with(func(*lease.Lease) {
		l.server.MuteNextPush()
		l.writeLast("a")
	})
	l.with(func(*lease.Lease) { l.writeLast("b") })
	if got := strings.TrimSpace(gittest.Run(t, l.remote, "rev-list", "--count", ledger.Branch)); got != "2" || l.onRemote() != "" {
		t.Errorf("%s commits and lease %q, want 2 and none", got, l.onRemote())
	}
}
