package forgetest

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Usage counts requests by what they cost.
type Usage struct {
	REST, GraphQL int // charged to a budget
	Free          int // GitHub's 304 responses
	App           int // signed with an app's key, so outside an installation's budget
	Git           int
}

// budgets are the hourly rate limits. Forge.mu guards them.
type budgets struct {
	usage    Usage
	windows  map[budgetKey]*window
	enforced bool
	taken    window        // by other clients of the same credential
	passed   time.Duration // sum of Pass
}

// budgetKey names a budget. All tokens of an installation share one.
type budgetKey struct {
	user         *User
	installation *Installation
	resource     string
}

type window struct {
	used  int
	reset time.Time
}

// Usage returns the requests since the last ResetCounts.
func (f *Forge) Usage() Usage {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.budgets.usage
}

// SetBudget leaves each budget with that many of 5,000 requests for the next hour. From then on
// the fake refuses requests beyond a budget, which self-hosted forges do not by default.
func (f *Forge) SetBudget(remaining int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.budgets.enforced, f.budgets.windows = true, nil
	f.budgets.taken = window{used: rateLimit - remaining, reset: f.now().Add(time.Hour)}
}

// Pass is Advance for a client on the real clock, which cannot know that its tokens are due.
// They stay valid, but every hour GitHub's ETags change as they do with a new token.
func (f *Forge) Pass(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ahead += d
	f.budgets.passed += d
	for _, g := range f.tokens {
		if !g.expires.IsZero() {
			g.expires = g.expires.Add(d)
		}
	}
}

func (c *call) isGraphQL() bool { return strings.HasSuffix(c.r.URL.Path, "/graphql") }

// window returns the caller's budget and the name of its resource.
func (c *call) window() (*window, string) {
	b, now := &c.f.budgets, c.f.now()
	key := budgetKey{c.grant.user, c.grant.installation, "core"}
	if _, separate := c.f.dialect.(github); separate && c.isGraphQL() {
		key.resource = "graphql"
	}
	if b.windows == nil {
		b.windows = map[budgetKey]*window{}
	}
	if w := b.windows[key]; w == nil || !now.Before(w.reset) {
		b.windows[key] = &window{reset: now.Add(time.Hour)}
		if now.Before(b.taken.reset) {
			*b.windows[key] = b.taken
		}
	}
	return b.windows[key], key.resource
}

// charge counts an authenticated request, whatever its outcome.
func (c *call) charge() *APIError {
	b := &c.f.budgets
	if c.grant == nil {
		b.usage.App++
		return nil
	}
	if w, _ := c.window(); b.enforced && w.used >= rateLimit {
		limitHeaders(c.w.Header(), 0, w.reset)
		return &APIError{Status: http.StatusForbidden, Message: "API rate limit exceeded"}
	}
	c.spend(1)
	return nil
}

// refund takes back the charge of a request that GitHub answers with 304.
func (c *call) refund() {
	if c.grant != nil {
		c.f.budgets.usage.Free++
		c.spend(-1)
	}
}

func (c *call) spend(points int) {
	b, h := &c.f.budgets, c.w.Header()
	w, resource := c.window()
	w.used += points
	c.grant.spent += points
	if c.isGraphQL() {
		b.usage.GraphQL += points
	} else {
		b.usage.REST += points
	}
	remaining := rateLimit - w.used
	if !b.enforced {
		remaining = max(1, remaining) // at 0, a client would stop sending
	}
	switch c.f.dialect.(type) {
	case github:
		limitHeaders(h, remaining, w.reset)
		h.Set("X-Ratelimit-Resource", resource)
	case gitlab:
		h.Set("RateLimit-Limit", strconv.Itoa(rateLimit))
		h.Set("RateLimit-Remaining", strconv.Itoa(remaining))
		h.Set("RateLimit-Reset", strconv.FormatInt(w.reset.Unix(), 10))
	}
}

func (f *Forge) countGit() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.budgets.usage.Git++
}
