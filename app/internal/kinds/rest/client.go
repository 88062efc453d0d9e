package rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// Reads is how many resources are read at once.
const Reads = 16

// Client calls a JSON API with a bearer token.
type Client struct {
	Token func(ctx context.Context) (string, error)
}

// Request is one call. Body may be absent.
type Request struct {
	Method, URL, IfMatch string
	Body                 digest.Value
}

// Response is an answer. Body is absent if it is not JSON.
type Response struct {
	Status int
	Header http.Header
	Body   digest.Value
}

func (r Response) failure() error {
	text := fmt.Sprintf("HTTP %d %s", r.Status, cmp.Or(Message(r.Body), http.StatusText(r.Status)))
	switch r.Status {
	case http.StatusUnauthorized, http.StatusForbidden:
		if Field(r.Body, "message").IsNull() { // with a message, it may be another refusal, such as a quota
			text += "; check the credentials, and grant them this permission"
		}
	case http.StatusPreconditionFailed:
		text += "; the resource may have changed during the apply, so plan again"
	}
	return errors.New(text)
}

// Get returns a resource. Its Body is absent if it does not exist.
func (c Client) Get(ctx context.Context, address string) (Response, error) {
	resp, err := c.Do(ctx, Request{Method: http.MethodGet, URL: address})
	// Azure also answers 404 for a wrong subscription or type.
	if code := Text(resp.Body.Get("error").Get("code")); resp.Status == http.StatusNotFound && code != "SubscriptionNotFound" && !strings.HasPrefix(code, "Invalid") {
		return Response{}, nil
	}
	if err == nil && resp.Body.Kind() != digest.Object {
		err = errors.New("the answer is not a JSON object; check the endpoint")
	}
	return resp, err
}

// ErrRepeated is a conflict that an earlier attempt of the same write may have caused.
var ErrRepeated = errors.New("an earlier attempt may have succeeded")

var errNetwork = errors.New("no answer")

// Do retries after throttling, a server error or a network error. Every write names its resource,
// so repeating it has no further effect.
func (c Client) Do(ctx context.Context, r Request) (Response, error) {
	for try, uncertain := 0, false; ; try++ {
		resp, err := c.send(ctx, r)
		if uncertain && (resp.Status == http.StatusConflict || resp.Status == http.StatusPreconditionFailed) {
			return resp, fmt.Errorf("%w: %w", ErrRepeated, err)
		}
		fault := errors.Is(err, errNetwork) || resp.Status >= 500 || resp.Status == http.StatusRequestTimeout
		uncertain = uncertain || fault
		again := fault || resp.Status == http.StatusTooManyRequests
		if !again || try == 7 {
			return resp, err
		}
		if err := resp.Wait(ctx, try); err != nil {
			return Response{}, err
		}
	}
}

// Wait sleeps before the next of several calls, for Retry-After if the answer has it.
func (r Response) Wait(ctx context.Context, try int) error {
	delay := 100 * time.Millisecond << min(try, 6)
	if seconds, err := strconv.Atoi(r.Header.Get("Retry-After")); err == nil {
		delay = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(r.Header.Get("Retry-After")); err == nil {
		delay = time.Until(at)
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(delay):
		return nil
	}
}

func (c Client) send(ctx context.Context, r Request) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	token, err := c.Token(ctx)
	if err != nil {
		return Response{}, fmt.Errorf("the token request failed: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, r.URL, strings.NewReader(r.Body.String()))
	if err != nil {
		return Response{}, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	if r.IfMatch != "" {
		req.Header.Set("If-Match", r.IfMatch)
	}
	answer, err := http.DefaultTransport.RoundTrip(req) // follows no redirect
	if err != nil {
		return Response{}, fmt.Errorf("%w: %w", errNetwork, err)
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(io.LimitReader(answer.Body, 16<<20))
	resp := Response{Status: answer.StatusCode, Header: answer.Header}
	resp.Body, _ = digest.Decode(data)
	if resp.Status >= 300 {
		err = resp.failure()
	} else if err != nil {
		err = fmt.Errorf("%w: %w", errNetwork, err)
	}
	return resp, err
}
