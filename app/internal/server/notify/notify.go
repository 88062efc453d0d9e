// Package notify sends the server's events to Slack and to a signed webhook.
package notify

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// The types of event.
const (
	Applied = "applied"
	Failed  = "failed"
	Waiting = "waiting"
	Drift   = "drift"
)

// Types lists the types of event.
func Types() []string { return []string{Applied, Failed, Waiting, Drift} }

// Event is the body of a webhook. It has no text from a plan or a log, which could hold a secret.
type Event struct {
	// ID is the same in every try.
	ID         string    `json:"id"`
	Type       string    `json:"type"`
	Time       time.Time `json:"time"`
	Repository string    `json:"repository"` // host/owner/name
	Env        string    `json:"env"`
	Project    string    `json:"member,omitempty"`
	Commit     string    `json:"commit"`
	// Roots is empty if an apply failed as a whole.
	Roots        []string `json:"roots,omitempty"`
	PullRequests []int    `json:"pullRequests,omitempty"`
	// Replace has the addresses of a requested replacement.
	Replace []string `json:"replace,omitempty"`
	// Correction reports that the apply corrects drift.
	Correction bool   `json:"correction,omitempty"`
	URL        string `json:"url"`
	// Changes describes each of Roots, and Pulls each of PullRequests.
	Changes []Change `json:"changes,omitempty"`
	Pulls   []Pull   `json:"pulls,omitempty"`
}

// Change counts the resources in one root's plan, and names the pull requests that concern the root.
type Change struct {
	Root    string `json:"root"`
	Create  int    `json:"create"`
	Update  int    `json:"update"`
	Replace int    `json:"replace"`
	Destroy int    `json:"destroy"`
	// Forget counts the objects that leave the state, and RunsCode the provisioners, programs and actions.
	// Only a waiting event has them.
	Forget       int   `json:"forget,omitempty"`
	RunsCode     int   `json:"runsCode,omitempty"`
	PullRequests []int `json:"pullRequests,omitempty"`
}

// Pull is a pull request. Title and Author are empty if the server has never read it.
type Pull struct {
	Number int    `json:"number"`
	Title  string `json:"title,omitempty"`
	Author string `json:"author,omitempty"`
	URL    string `json:"url,omitempty"`
}

// Channel names a destination, so that its address is not stored or logged.
type Channel string

// The channels.
const (
	Slack   Channel = "slack"
	Webhook Channel = "webhook"
)

// Sender has the operator's destinations. The zero value has none.
type Sender struct {
	SlackURL, WebhookURL string
	WebhookSecret        []byte
	// Types limits what is sent; empty means everything.
	Types []string
}

// Channels returns where an event of a type goes.
func (s Sender) Channels(eventType string) (channels []Channel) {
	if len(s.Types) > 0 && !slices.Contains(s.Types, eventType) {
		return nil
	}
	if s.SlackURL != "" {
		channels = append(channels, Slack)
	}
	if s.WebhookURL != "" {
		channels = append(channels, Webhook)
	}
	return channels
}

// Send tries once to deliver an event. Its error has no part of the address or of the response's body.
func (s Sender) Send(ctx context.Context, to Channel, e Event, now time.Time) error {
	address, header := s.SlackURL, http.Header{"Content-Type": {"application/json"}, "User-Agent": {"chant"}}
	body, err := slackMessage(e)
	if to == Webhook {
		address = s.WebhookURL
		body, err = json.Marshal(e)
		timestamp, mac := strconv.FormatInt(now.Unix(), 10), hmac.New(sha256.New, s.WebhookSecret)
		mac.Write(slices.Concat([]byte(timestamp+"."), body))
		header.Set("Chant-Timestamp", timestamp)
		header.Set("Chant-Signature", fmt.Sprintf("sha256=%x", mac.Sum(nil)))
	}
	if err != nil {
		return fmt.Errorf("encoding the notification: %w", err)
	}
	if problem := post(ctx, address, header, body); problem != "" {
		return fmt.Errorf("notifications.%sUrl: %s", to, problem)
	}
	return nil
}

// post returns what went wrong in fixed words, because the errors of net/http quote the address.
func post(ctx context.Context, address string, header http.Header, body []byte) (problem string) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return "the address is invalid"
	}
	request.Header = header
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	var unresolved *net.DNSError
	var untrusted *tls.CertificateVerificationError
	switch {
	case errors.As(err, &unresolved):
		return "the host name does not resolve"
	case errors.As(err, &untrusted):
		return "the host's certificate is not valid"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "the connection was refused"
	case errors.Is(err, context.DeadlineExceeded):
		return "no response in time"
	case err != nil:
		return "the connection failed"
	}
	defer response.Body.Close()
	if code := response.StatusCode; code/100 != 2 {
		return fmt.Sprintf("the response was %d %s", code, http.StatusText(code))
	}
	return ""
}
