package git

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// git push starts by reading every ref of the remote, and no version of the protocol can ask for fewer. So an
// owned clone with many refs sends a small push itself (see gitprotocol-pack). After a refusal, git pushes
// again, to report the reason.

const (
	maxDirectPack = 1 << 20 // bytes
	directTimeout = time.Minute
	// directPause is how long only git pushes after a direct push got no answer, in case the direct push was the
	// cause.
	directPause = time.Hour
)

// receiver is what is known about the remote's git-receive-pack.
type receiver struct {
	mu           sync.Mutex
	capabilities []string // nil until it was asked
	unanswered   time.Time
}

// pushDirectly pushes over HTTP without git, and reports whether the remote accepted. If it returns false and no
// error, the remote is unchanged.
func (p *pusher) pushDirectly(ctx context.Context, moves []Move, option string) (bool, error) {
	if !p.http.canList() || !p.repo.hasManyRefs() {
		return false, nil
	}
	request, possible := p.pushRequest(ctx, moves, option)
	if !possible || !p.http.remoteIsAt(ctx, moves) {
		return false, nil
	}
	tracking := p.trackingMoves(ctx, moves)
	accepted, err := p.http.postPush(ctx, request, moves)
	if err != nil {
		p.http.receiver.mu.Lock()
		defer p.http.receiver.mu.Unlock()
		p.http.receiver.unanswered = time.Now()
		return false, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	if accepted {
		_ = p.refs.move(ctx, tracking...) // after a failure, a fetch updates the tracking refs
	}
	return accepted, nil
}

// remoteIsAt reports whether the remote has the old value of every move. The remote's own check is not enough:
// it skips that for a deletion if it lacks the object.
func (h *httpRemote) remoteIsAt(ctx context.Context, moves []Move) bool {
	var refs []string
	for _, m := range moves {
		refs = append(refs, m.Ref)
	}
	there, listed := h.listRefs(ctx, refs)
	return listed && !slices.ContainsFunc(moves, func(m Move) bool { return there[m.Ref] != m.Old || m.New == m.Old })
}

// trackingMoves returns the moves of the local tracking refs that follow from a push.
func (p *pusher) trackingMoves(ctx context.Context, moves []Move) (tracking []Move) {
	for _, m := range moves {
		if branch, found := strings.CutPrefix(m.Ref, "refs/heads/"); found {
			old, _ := p.refs.read(ctx, trackingPrefix+branch) // after an error, the move fails harmlessly
			tracking = append(tracking, Move{Ref: trackingPrefix + branch, Old: old, New: m.New})
		}
	}
	return tracking
}

// pushRequest returns the request body of a push: its commands and its pack. possible is false if only git can make the
// push.
func (p *pusher) pushRequest(ctx context.Context, moves []Move, option string) (request []byte, possible bool) {
	offered := p.http.capabilities(ctx)
	wanted := []string{"report-status"}
	if len(moves) > 1 {
		wanted = append(wanted, "atomic")
	}
	if option != "" {
		wanted = append(wanted, "push-options")
	}
	if slices.ContainsFunc(wanted, func(name string) bool { return !slices.Contains(offered, name) }) {
		return nil, false
	}
	var commands strings.Builder
	for i, m := range moves {
		line := p.orNone(m.Old) + " " + p.orNone(m.New) + " " + m.Ref
		if i == 0 {
			line += "\x00 " + strings.Join(wanted, " ")
		}
		packet(&commands, line)
	}
	commands.WriteString("0000")
	if option != "" {
		packet(&commands, option)
		commands.WriteString("0000")
	}
	if moves[0].New == "" {
		return []byte(commands.String()), true
	}
	pack, err := p.packer.thinPack(ctx, moves[0].New, moves[0].Old)
	return append([]byte(commands.String()), pack...), err == nil && len(pack) <= maxDirectPack && !slices.Contains(offered, "no-thin")
}

func (p *pusher) orNone(oid string) string {
	if oid == "" {
		return p.repo.hash.none()
	}
	return oid
}

// capabilities returns the remote's receive-pack capabilities, or none while direct pushes are paused.
func (h *httpRemote) capabilities(ctx context.Context) []string {
	r := &h.receiver
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.unanswered) < directPause {
		return nil
	}
	if r.capabilities == nil {
		r.capabilities = h.askCapabilities(ctx)
	}
	return r.capabilities
}

// askCapabilities reads the capabilities, which follow a zero byte in the first line of the remote's refs.
func (h *httpRemote) askCapabilities(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, listingTimeout)
	defer cancel()
	req, err := h.request(ctx, http.MethodGet, "info/refs?service=git-receive-pack", http.NoBody)
	if err != nil {
		return nil
	}
	resp, err := h.listed.client.Do(req)
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	start := bufio.NewReader(io.LimitReader(resp.Body, 64<<10))
	_, refErr := start.ReadString(0)
	line, err := start.ReadString('\n')
	if resp.StatusCode != http.StatusOK || errors.Join(refErr, err) != nil {
		return nil
	}
	return strings.Fields(line)
}

var errNoReport = errors.New("the remote did not report the result of the push")

// postPush sends a push and reports whether the remote accepted every move. It returns an error only if the result is not
// known.
func (h *httpRemote) postPush(ctx context.Context, request []byte, moves []Move) (accepted bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, directTimeout)
	defer cancel()
	req, err := h.request(ctx, http.MethodPost, "git-receive-pack", bytes.NewReader(request))
	if err != nil {
		return false, nil // nothing was sent, and git reports it
	}
	req.Header.Set("Content-Type", "application/x-git-receive-pack-request")
	req.Header.Set("Accept", "application/x-git-receive-pack-result")
	resp, err := h.listed.client.Do(req)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusMultipleChoices && resp.StatusCode < http.StatusInternalServerError {
		return false, nil
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxListing))
	report, whole := packets(string(text))
	if err != nil || resp.StatusCode != http.StatusOK || !whole || len(report) == 0 {
		return false, errors.Join(errNoReport, err)
	}
	for i := range report {
		report[i] = strings.TrimSuffix(report[i], "\n")
	}
	return report[0] == "unpack ok" && !slices.ContainsFunc(moves, func(m Move) bool { return !slices.Contains(report, "ok "+m.Ref) }), nil
}
