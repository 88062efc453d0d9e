package github

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// apiVersion is pinned because version 2026-03-10 drops merge_commit_sha.
const apiVersion = "2022-11-28"

// gone reads a 410. GitHub sends it for a deleted issue, and for every request once it has ended an API version.
func gone(r request, message string) error {
	if strings.Contains(r.path, "/issues/") && !strings.Contains(strings.ToLower(message), "version") {
		return fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
	}
	return fmt.Errorf("%s: GitHub no longer serves version %s of its API, so upgrade chant; GitHub says: %s", r.what, apiVersion, message)
}

// sunset reports the end of the API version, once GitHub announces it.
func (c *Conn) sunset(ctx context.Context, repo engine.Repo) ([]forges.Access, error) {
	path, err := repoPath(repo)
	if err != nil {
		return nil, err
	}
	resp, err := c.do(ctx, request{"reading " + repo.FullName(), "metadata:read", http.MethodGet, path, nil}, nil)
	if err != nil || resp.Header.Get("Sunset") == "" {
		return nil, err
	}
	end, err := http.ParseTime(resp.Header.Get("Sunset"))
	if err != nil {
		return nil, fmt.Errorf("reading when GitHub ends version %s of its API: %w", apiVersion, err)
	}
	return []forges.Access{{
		Name: "an upgrade", UsedFor: "everything after " + end.Format(time.DateOnly), Optional: true,
		Fix: "upgrade chant before GitHub ends version " + apiVersion + " of its API",
	}}, nil
}
