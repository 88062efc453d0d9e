//go:build e2e || soak

package terraform

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
)

// memoryCache is an engine.Cache in which nothing expires.
type memoryCache struct {
	mu     sync.Mutex
	values map[string]string
	locked map[string]bool
}

func (c *memoryCache) Get(_ context.Context, key string) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, found := c.values[key]
	return []byte(value), found
}

func (c *memoryCache) Put(_ context.Context, key string, value []byte, _ time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values[key] = string(value)
}

func (c *memoryCache) TryLock(_ context.Context, key string) (unlock func(), busy bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.locked[key] {
		return func() {}, true
	}
	c.locked[key] = true
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.locked, key)
	}, false
}

// How a plan was made.
const (
	refreshed   = "refreshed"
	unrefreshed = "unrefreshed"
	reused      = "reused"
)

// reusing plans pull requests of a root whose targets a and b are applied.
type reusing struct {
	*site

	d     *Driver
	cloud cloud
	cache *memoryCache
	now   time.Time
}

const targetsAB = `
variable "value" { default = "one" }
resource "probe_target" "a" {
  name  = "a"
  value = var.value
}
resource "probe_target" "b" {
  name  = "b"
  value = "one"
}
`

func newReusing(s *site, d *Driver, c cloud) *reusing {
	s.t.Helper()
	s.apply(d, s.plan(d))
	cache := &memoryCache{values: map[string]string{}, locked: map[string]bool{}}
	return &reusing{site: s, d: d, cloud: c, cache: cache, now: time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)}
}

// job returns the target of a plan that starts a minute later, and sets a to a value.
func (r *reusing) job(value string) engine.Target {
	r.now = r.now.Add(time.Minute)
	now := r.now
	t := r.target
	t.RunDir = shortDir(r.t)
	t.PlanOnly = true
	t.Vars = map[string]digest.Value{"value": digest.StringOf(value)}
	t.Reuse = &engine.Reuse{
		Cache: r.cache, Scope: "repo prod", Source: "source", Accepts: engine.RecentReads,
		Started: now, Now: func() time.Time { return now.Add(time.Second) }, Mask: func(p engine.Planned) engine.Planned { return p },
	}
	return t
}

func howPlanned(log *lines, wasReused bool) string {
	switch {
	case strings.Contains(log.text(), "Refreshing state"):
		return refreshed
	case wasReused:
		return reused
	}
	return unrefreshed
}

func (r *reusing) expect(what, want string, t engine.Target) engine.Planned {
	r.t.Helper()
	log := &lines{}
	p, err := r.d.Plan(r.t.Context(), t, log.add)
	if got := howPlanned(log, p.Reused); err != nil || got != want {
		r.t.Fatalf("%s: the plan was %s, want %s: %v\n%s", what, got, want, err, log.text())
	}
	return p
}

func (r *reusing) code(body string) {
	r.write(r.checkout, map[string]string{"roots/net/main.tf": targets(r.cloud.dir, targetsAB+body)})
}

func changesOf(p engine.Planned) (addresses []string) {
	for _, e := range p.Part.Entries {
		if len(e.Attributes) > 0 {
			addresses = append(addresses, e.Address)
		}
	}
	return addresses
}

func TestARecentReadOfTheCloudServesLaterPlans(t *testing.T) {
	t.Parallel()
	r := newReusing(newCloudSite(t, targetsAB))
	first := r.expect("the first plan", refreshed, r.job("two"))
	readAt := r.now.Add(time.Second)
	again := r.expect("the same inputs", reused, r.job("two"))
	if !digest.Same(*first.Part.Member.PlanDigest, *again.Part.Member.PlanDigest) || underApproval(t, again, first).Status != cover.Covered || again.File != "" {
		t.Errorf("the reused plan differs: %+v", again)
	}
	other := r.expect("another value", unrefreshed, r.job("three"))
	if !first.Details.CloudReadAt.IsZero() || !again.Details.CloudReadAt.Equal(readAt) || !other.Details.CloudReadAt.Equal(readAt) {
		t.Errorf("the cloud was read at %v, %v and %v", first.Details.CloudReadAt, again.Details.CloudReadAt, other.Details.CloudReadAt)
	}

	r.cloud.put("b.json", `{"id": "b-1", "value": "by hand", "serial": 1}`)
	apply := r.job("two")
	apply.PlanOnly = false
	apply.Reuse.Source = ""
	if p := r.expect("a plan to apply", refreshed, apply); !slices.Contains(changesOf(p), "probe_target.b") || underApproval(t, again, p).Status == cover.Covered {
		t.Errorf("the apply's plan changes %v", changesOf(p))
	}
	r.expect("after the apply has found drift", refreshed, r.job("two"))
	r.expect("the same inputs and drift", reused, r.job("two"))
	r.expect("another value with drift", refreshed, r.job("four"))

	r.cloud.put("b.json", `{"id": "b-1", "value": "one", "serial": 1}`)
	asked := r.job("two")
	asked.Reuse.Accepts = engine.OwnReads
	r.expect("a person asks", refreshed, asked)
	r.now = r.now.Add(28 * time.Minute)
	r.expect("after 29 minutes", unrefreshed, r.job("four"))
	r.now = r.now.Add(time.Minute)
	r.expect("after 31 minutes", refreshed, r.job("four"))
}

func TestTheCacheHasNoSecret(t *testing.T) {
	t.Parallel()
	const secret = "a long password"
	r := newReusing(newCloudSite(t, strings.Replace(targetsAB, `default = "one"`, "\n default = \"one\"\n sensitive = true\n", 1)))
	r.expect("the first plan", refreshed, r.job(secret))
	r.expect("the same secret", reused, r.job(secret))
	r.expect("another secret", unrefreshed, r.job(secret+" too"))
	for key, value := range r.cache.values {
		if strings.Contains(key+value, secret) {
			t.Errorf("%s: %s", key, value)
		}
	}
}
