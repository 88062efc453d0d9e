package forgejo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/denied"
)

const (
	// pageSize is the most both servers give in one page unless configured
	// otherwise.
	pageSize = 50
	// maxPages bounds a list; a longer one is an error, never cut.
	maxPages = 200
)

// request names a call in errors, and what its caller needs to be allowed.
type request struct{ what, needs string }

// call makes one request of the client library.
func call[T any](ctx context.Context, c *Conn, r request, do func(*gitea.Client) (T, *gitea.Response, error)) (T, error) {
	got, _, err := answered(ctx, c, r, do)
	return got, err
}

func answered[T any](ctx context.Context, c *Conn, r request, do func(*gitea.Client) (T, *gitea.Response, error)) (T, http.Header, error) {
	var none T
	client, err := c.sdk(ctx)
	if err != nil {
		return none, nil, err
	}
	got, resp, err := do(client)
	switch {
	case resp != nil && resp.Response != nil && resp.StatusCode == http.StatusNoContent:
		// The object exists, but is of another kind, such as an inline comment where a plain one was asked for. The
		// client library reports the empty response as truncated JSON.
		return none, nil, fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
	case err != nil:
		return none, nil, typed(r, resp, err)
	}
	return got, resp.Header, nil
}

// list reads every page of a list, using X-Total-Count because there may be no Link header. Some lists ignore paging,
// some count items that they hide, and a server may limit the page size. So it stops once pages of the longest size seen
// would hold the total.
func list[T any](ctx context.Context, c *Conn, r request, read func(*gitea.Client, gitea.ListOptions) ([]T, *gitea.Response, error)) ([]T, error) {
	var all []T
	longest := 1
	for page := 1; page <= maxPages; page++ {
		options := gitea.ListOptions{Page: page, PageSize: pageSize}
		got, header, err := answered(ctx, c, r, func(client *gitea.Client) ([]T, *gitea.Response, error) {
			return read(client, options)
		})
		if err != nil {
			return nil, err
		}
		all = append(all, got...)
		longest = max(longest, len(got))
		total, err := strconv.Atoi(header.Get("X-Total-Count"))
		if err != nil {
			return nil, fmt.Errorf("%s: the response has no total count", r.what)
		}
		if len(all) >= total || page*longest >= total {
			return all, nil
		}
	}
	return nil, fmt.Errorf("%s: more than %d pages", r.what, maxPages)
}

// typed maps an HTTP error to the errors of package forges. The transport has typed rate limits already. A 409 stays an
// ordinary error, worth a retry, because it means that the server is still processing a push.
func typed(r request, resp *gitea.Response, err error) error {
	if limited, ok := errors.AsType[*forges.RateLimited](err); ok {
		return fmt.Errorf("%s: %w", r.what, limited)
	}
	if resp == nil || resp.Response == nil || resp.StatusCode/100 == 2 {
		return fmt.Errorf("%s: %w", r.what, err)
	}
	switch resp.StatusCode {
	case http.StatusNotFound, http.StatusGone:
		return fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
	case http.StatusForbidden:
		return denied.Error(r.what, r.needs, err.Error())
	case http.StatusUnauthorized:
		// Use parentheses, because log masking hides whatever follows "token:".
		return fmt.Errorf("%s: the server refused the token (%w)", r.what, err)
	case http.StatusUnprocessableEntity, http.StatusBadRequest, http.StatusMethodNotAllowed,
		http.StatusRequestEntityTooLarge, http.StatusLocked:
		return &forges.Rejected{Call: r.what, Message: err.Error()}
	}
	return fmt.Errorf("%s: the server returned %d: %w", r.what, resp.StatusCode, err)
}
