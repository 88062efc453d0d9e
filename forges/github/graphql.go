package github

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/forges"
)

type graphqlError struct {
	Type    string `json:"type"`
	Message string `json:"message"`
}

// graphql runs a query. GitHub reports its errors, rate limits included, with status 200.
func graphql[T any](ctx context.Context, c *Conn, what, needs, query string, variables map[string]any) (T, error) {
	var answer struct {
		Data   T              `json:"data"`
		Errors []graphqlError `json:"errors"`
	}
	body := map[string]any{"query": query, "variables": variables}
	resp, err := c.do(ctx, request{what, needs, http.MethodPost, c.graphqlURL(), body}, &answer)
	if err != nil || len(answer.Errors) == 0 {
		return answer.Data, err
	}
	if until, limited := limitedUntil(resp, answer.Errors, c.all.config.Now()); limited {
		return answer.Data, fmt.Errorf("%s: %w", what, &forges.RateLimited{Until: until})
	}
	return answer.Data, fmt.Errorf("%s: %s", what, answer.Errors[0].Message)
}

// limitedUntil follows GitHub's order: Retry-After, the reset of an empty budget, then one minute.
func limitedUntil(resp *gogithub.Response, errs []graphqlError, now time.Time) (until time.Time, limited bool) {
	if seconds, err := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 32); err == nil {
		return now.Add(min(time.Duration(seconds)*time.Second, time.Hour)), true
	}
	limited = resp.Header.Get("X-Ratelimit-Remaining") == "0"
	if limited && resp.Rate.Reset.After(now) {
		return resp.Rate.Reset.Add(time.Second), true
	}
	for _, e := range errs {
		limited = limited || strings.HasPrefix(e.Type, "RATE_LIMIT") || strings.Contains(strings.ToLower(e.Message), "rate limit")
	}
	return now.Add(time.Minute), limited
}

// graphqlURL is beside /api/v3 on an Enterprise server and at the root of api.github.com.
func (c *Conn) graphqlURL() string {
	u := *c.all.api
	u.Path = strings.TrimSuffix(u.Path, "v3/") + "graphql"
	return u.String()
}
