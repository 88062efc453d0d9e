package exec

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A share (see WithShare) that has started at most smallShare children keeps its slot for a short pause after each.
// Otherwise the init, plan and show of one root would each wait for another share's child.
const (
	smallShare = 12
	pause      = 250 * time.Millisecond
)

// Pool limits how many children run at once, and divides its slots among shares: see WithShare.
// A nil Pool has no limit.
type Pool struct {
	size int

	mu   sync.Mutex
	line *line
}

// line is the queue of shares that hold a slot or wait for one. A share joins at the back, and returns there whenever one
// of its children ends.
type line struct {
	accounts []*account
	unshared share // of contexts without a share
}

type share struct {
	urgent   bool
	children atomic.Int64 // started so far
}

// account is a share's use of one pool.
type account struct {
	share   *share
	running int
	kept    *time.Timer // set while the share keeps a slot between two children
	waiters []chan struct{}
}

func (a *account) slots() int {
	if a.kept != nil {
		return 1
	}
	return a.running
}

type (
	shareKey struct{}
	waitKey  struct{}
)

// WithShare returns a context whose child processes form one share: a group that competes as one for a pool's slots. A
// free slot goes to the share that has the fewest, so a small job does not wait for all of a large one.
func WithShare(ctx context.Context) context.Context {
	return context.WithValue(ctx, shareKey{}, &share{})
}

// WithUrgentShare is WithShare for work that must not wait for other work. Urgent shares count only
// each other against the pool's size, and each may run one child even in a full pool.
func WithUrgentShare(ctx context.Context) context.Context {
	return context.WithValue(ctx, shareKey{}, &share{urgent: true})
}

// SameShare returns a function that gives later contexts the share of ctx.
func SameShare(ctx context.Context) func(context.Context) context.Context {
	s := ctx.Value(shareKey{})
	return func(later context.Context) context.Context { return context.WithValue(later, shareKey{}, s) }
}

// OnWait returns a context with which Do calls begin when it has to wait, and end afterwards.
func OnWait(ctx context.Context, begin func() (end func())) context.Context {
	return context.WithValue(ctx, waitKey{}, begin)
}

// Wait sleeps for some time, which counts as waiting for a slot. It returns the cause of ctx when that ends first.
func Wait(ctx context.Context, d time.Duration) error {
	over := make(chan struct{})
	defer time.AfterFunc(d, func() { close(over) }).Stop()
	return await(ctx, over)
}

// NewPool makes a pool of size slots; a size below one is one.
func NewPool(size int) *Pool { return &Pool{size: max(size, 1), line: &line{}} }

// Size is the number of slots, 0 for any number.
func (p *Pool) Size() int {
	if p == nil {
		return 0
	}
	return p.size
}

// Running is how many children run now.
func (p *Pool) Running() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.line.accounts {
		n += a.running
	}
	return n
}

type unlimitedKey struct{}

// Unlimited returns a context whose children need no slot. It is for short work on behalf of a child that has one.
func Unlimited(ctx context.Context) context.Context {
	return context.WithValue(ctx, unlimitedKey{}, true)
}

// Do runs f while holding a slot. Calls of one share get their slots in order of arrival. It
// returns the cause of ctx when that ends first.
func (p *Pool) Do(ctx context.Context, f func() error) error {
	if p == nil || ctx.Value(unlimitedKey{}) != nil {
		return f()
	}
	s, ok := ctx.Value(shareKey{}).(*share)
	if !ok {
		s = &p.line.unshared
	}
	a, admitted := p.join(s)
	defer p.leave(a, admitted)
	if err := await(ctx, admitted); err != nil {
		return err
	}
	return f()
}

func await(ctx context.Context, admitted <-chan struct{}) error {
	select {
	case <-admitted:
		return nil
	default:
	}
	if begin, ok := ctx.Value(waitKey{}).(func() func()); ok {
		defer begin()()
	}
	select {
	case <-admitted:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// join asks for a slot. The channel is closed when the share has it.
func (p *Pool) join(s *share) (*account, chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.line
	i := slices.IndexFunc(l.accounts, func(a *account) bool { return a.share == s })
	if i < 0 {
		i, l.accounts = len(l.accounts), append(l.accounts, &account{share: s})
	}
	a, admitted := l.accounts[i], make(chan struct{})
	a.waiters = append(a.waiters, admitted)
	if a.kept != nil {
		a.kept.Stop()
		a.kept = nil
		a.start()
	}
	p.admit()
	return a, admitted
}

// leave gives up the slot that join asked for, or the wait for it.
func (p *Pool) leave(a *account, admitted chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.admit()
	if i := slices.Index(a.waiters, admitted); i >= 0 {
		a.waiters = slices.Delete(a.waiters, i, i+1)
		return
	}
	l := p.line
	a.running--
	l.accounts = append(slices.DeleteFunc(l.accounts, func(b *account) bool { return b == a }), a)
	if a.running > 0 || len(a.waiters) > 0 || a.share.urgent || a.share == &l.unshared || a.share.children.Load() > smallShare {
		return
	}
	var kept *time.Timer
	kept = time.AfterFunc(pause, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if a.kept == kept {
			a.kept = nil
			p.admit()
		}
	})
	a.kept = kept
}

func (a *account) start() {
	close(a.waiters[0])
	a.waiters = a.waiters[1:]
	a.running++
	a.share.children.Add(1)
}

// admit starts every waiter that may start.
func (p *Pool) admit() {
	l := p.line
	for a := l.next(p.size); a != nil; a = l.next(p.size) {
		a.start()
	}
	l.accounts = slices.DeleteFunc(l.accounts, func(a *account) bool { return a.slots() == 0 && len(a.waiters) == 0 })
}

// next returns the share that gets a slot now, or nil.
func (l *line) next(size int) (next *account) {
	var urgent, ordinary int
	for _, a := range l.accounts {
		if a.share.urgent {
			urgent += a.slots()
		} else {
			ordinary += a.slots()
		}
	}
	for _, a := range l.accounts {
		free := urgent+ordinary < size || ordinary == 0 // ordinary work always gets at least one slot
		if a.share.urgent {
			free = urgent < size || a.running == 0
		}
		if free && len(a.waiters) > 0 && (next == nil || a.running < next.running) {
			next = a
		}
	}
	return next
}
