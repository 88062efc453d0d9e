package lease

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func TestAPartitionedHolderCannotRenewOrPassACheck(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	web := gittest.Serve(t, remote)
	ours := newClock()
	a, b := open(t, web.URL, "a", newClock()), open(t, remote, "b", ours)
	x := acquire(t, a)
	web.SetDown(true)
	wantErr(t, holds(t, x), git.ErrUnreachable)
	wantErr(t, x.Renew(t.Context()), git.ErrUnreachable)
	_, err := b.Acquire(t.Context(), key, "op", DefaultTTL)
	wantHeld(t, err, "a")
	ours.pass(DefaultTTL)
	acquire(t, b)
	web.SetDown(false)
	// The local ref still names the first holder, but the remote decides.
	wantErr(t, holds(t, x), ErrLost)
	_, err = a.Acquire(t.Context(), "other", "op", DefaultTTL)
	if err != nil {
		t.Errorf("after the partition: %v", err)
	}
}

func TestALeaseThatTheRemoteDoesNotHoldIsNotTaken(t *testing.T) {
	t.Parallel()
	t.Run("the remote forbids it", func(t *testing.T) {
		t.Parallel()
		remote := gittest.Bare(t)
		l := open(t, remote, "a", newClock())
		gittest.Hook(t, remote, "pre-receive", "exit 1")
		_, err := l.Acquire(t.Context(), key, "op", DefaultTTL)
		wantErr(t, err, ErrPushRejected)
		nothingLocal(t, l)
	})
	t.Run("the remote does not answer", func(t *testing.T) {
		t.Parallel()
		web := gittest.Serve(t, gittest.Bare(t))
		l := open(t, web.URL, "a", newClock())
		web.SetDown(true)
		_, err := l.Acquire(t.Context(), key, "op", DefaultTTL)
		wantErr(t, err, git.ErrUnreachable)
		nothingLocal(t, l)
	})
}

func nothingLocal(t *testing.T, l *Leases) {
	t.Helper()
	if oid, err := l.clone.Ref(t.Context(), refOf(key)); oid != "" || err != nil {
		t.Errorf("the local ref is %s, %v", oid, err)
	}
	if !l.reserve(key) {
		t.Error("the key is still taken in this process")
	}
}

func TestAnAnswerThatWasLostIsFound(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	web := gittest.Serve(t, remote)
	l := open(t, web.URL, "a", newClock())
	web.MuteNextPush()
	x := acquire(t, l)
	if err := holds(t, x); err != nil {
		t.Error(err)
	}
}

func TestWithoutARemoteTheLocalRefCounts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	gittest.Run(t, dir, "init", "--quiet")
	clone, err := git.Existing(t.Context(), dir, git.Access{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	a, b := Open(clone, "a", newClock().clock()), Open(clone, "b", newClock().clock())
	x := acquire(t, a)
	_, err = b.Acquire(t.Context(), key, "op", DefaultTTL)
	wantHeld(t, err, "a")
	if err := errors.Join(x.Renew(t.Context()), x.Release(t.Context())); err != nil {
		t.Fatal(err)
	}
	acquire(t, b)
}

// If several holders try to acquire one key at once, one gets it, and the others learn who has it.
func TestARaceHasOneWinner(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	const holders = 6
	var mu sync.Mutex
	var won []string
	var all sync.WaitGroup
	for i := range holders {
		l := open(t, remote, fmt.Sprintf("h%d", i), newClock())
		all.Go(func() {
			x, err := l.Acquire(t.Context(), key, "op", DefaultTTL)
			var held *Held
			switch {
			case err == nil:
				mu.Lock()
				won = append(won, x.record.Token)
				mu.Unlock()
			case !errors.As(err, &held):
				t.Errorf("holder %d: %v", i, err)
			}
		})
	}
	all.Wait()
	if len(won) != 1 {
		t.Fatalf("%d winners", len(won))
	}
	var r Record
	if err := json.Unmarshal([]byte(gittest.Run(t, remote, "cat-file", "blob", refOf(key)+":"+recordFile)), &r); err != nil || r.Token != won[0] {
		t.Errorf("the remote holds %+v (%v), the winner has token %s", r, err, won[0])
	}
}

func TestAStaleLockIsWaitedOutThenNamed(t *testing.T) {
	t.Parallel()
	clone, err := git.Existing(t.Context(), gittest.Bare(t), git.Access{}) // only a lease without a remote is a local ref
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clone.Close)
	gittest.Touch(t, clone.Dir()+"/"+refOf(key)+".lock")
	_, err = Open(clone, "a", newClock().clock()).Acquire(t.Context(), key, "op", DefaultTTL)
	wantErr(t, err, git.ErrStaleLock)
}

func TestAFreeLeaseIsTakenRenewedAndReleasedWithoutAFetch(t *testing.T) {
	t.Parallel()
	web := gittest.Serve(t, gittest.Bare(t))
	x := acquire(t, open(t, web.URL, "a", newClock()))
	if err := errors.Join(x.Renew(t.Context()), x.Release(t.Context())); err != nil {
		t.Fatal(err)
	}
	if fetches, pushes := web.Requests("upload-pack"), web.Requests("service=git-receive-pack"); fetches != 0 || pushes != 3 {
		t.Errorf("%d fetch requests and %d pushes, want 0 and 3", fetches, pushes)
	}
}

func TestADeletedLeaseIsLost(t *testing.T) {
	t.Parallel()
	for name, use := range map[string]func(*Lease, context.Context) error{"renew": (*Lease).Renew, "release": (*Lease).Release} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			x := acquire(t, open(t, remote, "a", newClock()))
			gittest.Run(t, remote, "update-ref", "-d", refOf(key))
			wantErr(t, use(x, t.Context()), ErrLost)
			wantErr(t, x.Live(), ErrLost)
			if refs := gittest.Run(t, remote, "for-each-ref"); refs != "" {
				t.Errorf("the remote has %s", refs)
			}
		})
	}
}

func TestALeaseSurvivesARenewalThatLandedUnnoticed(t *testing.T) {
	t.Parallel()
	remote, c := gittest.Bare(t), newClock()
	x := acquire(t, open(t, remote, "a", c))
	first := x.oid
	for _, use := range []func(context.Context) error{x.Renew, x.Renew, x.Release} {
		c.pass(time.Second)
		x.oid = first
		if err := use(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if refs := gittest.Run(t, remote, "for-each-ref"); refs != "" {
		t.Errorf("the remote has %s", refs)
	}
}
