package github

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/denied"
)

// typed maps go-github's errors to those of package forges. The transport has already converted rate limits.
// go-github's own rate limit error is mapped too, because it refuses requests locally once a response has reported none
// left.
func typed(r request, err error) error {
	var limited *forges.RateLimited
	var primary *gogithub.RateLimitError
	var refused *gogithub.ErrorResponse
	switch {
	case errors.As(err, &limited):
		return fmt.Errorf("%s: %w", r.what, limited)
	case errors.As(err, &primary):
		return fmt.Errorf("%s: %w", r.what, &forges.RateLimited{Until: primary.Rate.Reset.Time})
	case errors.As(err, &refused) && refused.Response != nil:
		return refusal(r, refused)
	}
	return fmt.Errorf("%s: %w", r.what, err)
}

func refusal(r request, refused *gogithub.ErrorResponse) error {
	if strings.HasPrefix(refused.Message, "No commit found for SHA") { // a 422
		return fmt.Errorf("%s: no such commit: %w", r.what, forges.ErrNotFound)
	}
	switch refused.Response.StatusCode {
	case http.StatusNotFound:
		return fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
	case http.StatusGone:
		return gone(r, refused.Message)
	case http.StatusForbidden:
		needs := refused.Response.Header.Get("X-Accepted-Github-Permissions")
		if needs == "" {
			needs = r.needs
		}
		return denied.Error(r.what, needs, refused.Message)
	case http.StatusUnauthorized:
		return fmt.Errorf("%s: GitHub refused the credentials, saying: %s", r.what, refused.Message)
	case http.StatusUnprocessableEntity, http.StatusConflict, http.StatusBadRequest,
		http.StatusMethodNotAllowed, http.StatusRequestEntityTooLarge:
		return &forges.Rejected{Call: r.what, Message: reason(refused)}
	}
	return fmt.Errorf("%s: GitHub answered %d: %s", r.what, refused.Response.StatusCode, refused.Message)
}

// reason joins what GitHub says was wrong; details are objects or plain texts.
func reason(refused *gogithub.ErrorResponse) string {
	parts := []string{refused.Message}
	for _, detail := range refused.Errors {
		text := detail.Message
		if text == "" {
			text = strings.TrimSpace(detail.Resource + " " + detail.Field + " " + detail.Code)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ": ")
}
