package git

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Most fetches find nothing new, yet each costs a process and several requests. So an owned clone first lists
// the remote's refs with one request (ls-refs in gitprotocol-v2), and fetches only if they have changed.

const (
	listingTimeout = 10 * time.Second
	maxListing     = 16 << 20 // bytes
)

// httpRemote speaks git's HTTP protocol to the remote, for the requests that are too small to start git for.
type httpRemote struct {
	cmd      *runner
	listed   *remoteRefs
	receiver receiver
}

// remoteRefs remembers, by refspec, what the remote listed before the last fetch. Anything that moves a local or
// remote ref must call forget.
type remoteRefs struct {
	client *http.Client

	mu     sync.Mutex
	before map[string]listing
	// moves counts the calls of forget.
	moves int
	off   bool // the remote does not speak version 2
}

// listing is what ls-refs returned for one refspec: a line for each of the remote's refs.
type listing struct {
	// known is false if the refspec was fetched, but the remote's refs at that time are not known.
	known bool
	lines string
}

func newRemoteRefs() *remoteRefs {
	return &remoteRefs{
		before: map[string]listing{},
		client: &http.Client{
			// A redirect would send the credentials to another host.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// forget discards the listings, because refs may have moved.
func (r *remoteRefs) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.moves++
	for spec := range r.before {
		r.before[spec] = listing{}
	}
}

// answer is the remote's listing, with the value of remoteRefs.moves when it was requested.
type answer struct {
	now   []listing // nil if the remote was not asked
	moves int
}

// key identifies a fetch in the queue. It includes the listing, so that a caller who saw newer refs does not
// join an older fetch.
func (a answer) key(refspecs []string) string {
	var b strings.Builder
	for i, spec := range refspecs {
		b.WriteString(spec + "\n")
		if a.now != nil {
			b.WriteString(a.now[i].lines)
		}
	}
	return b.String()
}

// ask reports whether the remote's refs have changed since these refspecs were last fetched. It does not ask
// before a first fetch, which is needed anyway.
func (f *fetcher) ask(ctx context.Context, refspecs []string) (a answer, moved bool) {
	before, moves := f.http.listed.snapshot(refspecs)
	a.moves = moves
	if before == nil {
		return a, true
	}
	a.now = f.http.list(ctx, refspecs)
	f.recall(ctx, refspecs, before, a)
	return a, !same(before, a.now)
}

// fetchMoved fetches, unless another caller has fetched the same refs since the remote was asked.
func (f *fetcher) fetchMoved(ctx context.Context, refspecs []string, a answer) error {
	before, moves := f.http.listed.snapshot(refspecs)
	if moves == a.moves && same(before, a.now) {
		return nil
	}
	if !f.updateLocally(ctx, refspecs, before, a.now) {
		if err := f.fetchOutdated(ctx, refspecs, a.now); err != nil {
			return err
		}
	}
	f.http.listed.remember(refspecs, a.now, a.moves)
	return nil
}

// fetchOutdated fetches. In a clone with many refs, it leaves out the refspecs that are up to date.
func (f *fetcher) fetchOutdated(ctx context.Context, refspecs []string, now []listing) error {
	if !f.repo.hasManyRefs() {
		return f.fetch(ctx, refspecs)
	}
	if now == nil {
		outdated, err := f.outdated(ctx, refspecs)
		if err != nil || len(outdated) == 0 {
			return err
		}
		return f.fetch(ctx, outdated)
	}
	var outdated []string
	prune := false
	for i, spec := range refspecs {
		if !f.refs.holds(ctx, spec, now[i].lines) {
			outdated = append(outdated, spec)
			prune = prune || f.refs.mayPrune(ctx, spec, now[i].lines)
		}
	}
	if len(outdated) == 0 {
		return nil
	}
	return f.fetchRefs(ctx, outdated, prune)
}

// mayPrune reports whether a pattern matches a local ref that the remote's listing lacks.
func (rs *refStore) mayPrune(ctx context.Context, spec, lines string) bool {
	if !isPattern(spec) {
		return false
	}
	source, target, _ := strings.Cut(strings.TrimPrefix(spec, "+"), ":")
	there := listedRefs(lines, source)
	source, target = strings.TrimSuffix(source, "*"), strings.TrimSuffix(target, "*")
	here, err := rs.localRefs(ctx, target)
	return err != nil || slices.ContainsFunc(here, func(ours namedRef) bool {
		_, found := slices.BinarySearchFunc(there, namedRef{name: source + ours.name[len(target):]}, byName)
		return !found
	})
}

func isPattern(spec string) bool { return strings.HasSuffix(spec, "*") }

// recall fills in each unknown listing of before with the remote's answer, if the refspec's local refs already match
// that.
func (f *fetcher) recall(ctx context.Context, refspecs []string, before []listing, a answer) {
	for i, spec := range refspecs {
		if a.now != nil && !before[i].known && f.refs.holds(ctx, spec, a.now[i].lines) {
			before[i] = a.now[i]
			f.http.listed.learn(spec, a.now[i], a.moves)
		}
	}
}

// holds reports whether a refspec's local refs match the remote's listing. Their objects are then present too,
// because only a successful fetch or push writes them.
func (rs *refStore) holds(ctx context.Context, spec, lines string) bool {
	source, target, _ := strings.Cut(strings.TrimPrefix(spec, "+"), ":")
	there := listedRefs(lines, source)
	source, target = strings.TrimSuffix(source, "*"), strings.TrimSuffix(target, "*")
	if !strings.HasSuffix(spec, "*") {
		here, err := rs.read(ctx, target)
		return err == nil && here != "" && len(there) > 0 && here == there[0].oid
	}
	here, err := rs.localRefs(ctx, target)
	return err == nil && slices.EqualFunc(here, there, func(ours, theirs namedRef) bool {
		return ours.oid == theirs.oid && ours.name[len(target):] == theirs.name[len(source):]
	})
}

// listedRefs returns the refs within a pattern, sorted by name. The lines are those of ls-refs or of git ls-remote.
func listedRefs(lines, pattern string) []namedRef {
	refs := make([]namedRef, 0, strings.Count(lines, strings.TrimSuffix(pattern, "*")))
	for line := range strings.Lines(lines) {
		oid, name, tabbed := strings.Cut(strings.TrimSpace(line), "\t")
		if !tabbed {
			oid, name, _ = strings.Cut(oid, " ")
			name, _, _ = strings.Cut(name, " ")
		}
		if matches(pattern, name) {
			refs = append(refs, namedRef{name, oid})
		}
	}
	slices.SortFunc(refs, byName)
	return refs
}

// object returns the object of a listing's only ref, or "".
func (l listing) object() string {
	object, _, _ := strings.Cut(l.lines, " ")
	return object
}

// updateLocally updates refs without a fetch, if other local refs already have their new values. For example, a
// pull request's head is often the tip of a fetched branch. It reports false if a fetch is needed.
func (f *fetcher) updateLocally(ctx context.Context, refspecs []string, before, now []listing) bool {
	if now == nil || before == nil {
		return false
	}
	var input strings.Builder
	for i, spec := range refspecs {
		if before[i].known && before[i] == now[i] {
			continue
		}
		if strings.HasSuffix(spec, "*") {
			return false
		}
		object := now[i].object()
		if object == "" {
			return false
		}
		out, err := f.cmd.git(ctx, "for-each-ref", "--count=1", "--points-at="+object, "refs/remotes", "refs/heads", "refs/chant")
		if err != nil || len(out) == 0 {
			return false
		}
		_, target, _ := strings.Cut(spec, ":")
		fmt.Fprintf(&input, "update %s\x00%s\x00\x00", target, object)
	}
	return f.refs.transact(ctx, input.String()) == nil
}

// same reports whether two sets of listings are known and equal.
func same(before, now []listing) bool {
	return now != nil && slices.Equal(before, now) && !slices.ContainsFunc(now, func(l listing) bool { return !l.known })
}

// snapshot returns the remembered listings. They are nil if none of the refspecs was fetched, or the remote
// cannot be asked.
func (r *remoteRefs) snapshot(refspecs []string) (before []listing, moves int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	asked := false
	for _, spec := range refspecs {
		l, found := r.before[spec]
		asked = asked || found
		before = append(before, l)
	}
	if !asked || r.off {
		return nil, r.moves
	}
	return before, r.moves
}

// remember stores the listings of a fetch. It discards those of other refspecs that write the same local refs.
func (r *remoteRefs) remember(refspecs []string, now []listing, moves int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.moves != moves { // a concurrent push makes the listing unreliable
		now = nil
	}
	for i, spec := range refspecs {
		for other := range r.before {
			if other != spec && sharesTarget(other, spec) {
				r.before[other] = listing{}
			}
		}
		r.before[spec] = listing{}
		if now != nil {
			r.before[spec] = now[i]
		}
	}
}

// learn stores a listing that matches the local refs, unless refs have moved since it was requested.
func (r *remoteRefs) learn(spec string, now listing, moves int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.moves == moves {
		r.before[spec] = now
	}
}

// sharesTarget reports whether two refspecs can write the same local ref.
func sharesTarget(a, b string) bool {
	_, a, _ = strings.Cut(a, ":")
	_, b, _ = strings.Cut(b, ":")
	return matches(a, b) || matches(b, a)
}

// matches reports whether a pattern includes a ref or another pattern.
func matches(pattern, ref string) bool {
	prefix, wild := strings.CutSuffix(pattern, "*")
	if wild {
		return strings.HasPrefix(ref, prefix)
	}
	return pattern == ref
}

// canList reports whether the remote can be asked without git.
func (h *httpRemote) canList() bool {
	h.listed.mu.Lock()
	defer h.listed.mu.Unlock()
	address := h.cmd.remoteURL()
	isHTTP := strings.HasPrefix(address, "http://") || strings.HasPrefix(address, "https://")
	return h.cmd.owned && isHTTP && !h.listed.off
}

// list returns the remote's listing for each refspec, or nil after any failure. The fetch that follows reports
// the cause.
func (h *httpRemote) list(ctx context.Context, refspecs []string) []listing {
	sources := make([]string, len(refspecs))
	for i, spec := range refspecs {
		sources[i], _, _ = strings.Cut(strings.TrimPrefix(spec, "+"), ":")
	}
	lines, listed := h.listLines(ctx, sources)
	if !listed {
		return nil
	}
	texts := make([]strings.Builder, len(sources))
	for _, line := range lines {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		ref, _, _ := strings.Cut(rest, " ")
		for i, source := range sources {
			if matches(source, ref) {
				texts[i].WriteString(line)
			}
		}
	}
	out := make([]listing, len(sources))
	for i := range texts {
		out[i] = listing{known: true, lines: texts[i].String()}
	}
	return out
}

// listLines returns the remote's lines for some refs or patterns. It may have others too.
func (h *httpRemote) listLines(ctx context.Context, patterns []string) (lines []string, listed bool) {
	if !h.canList() {
		return nil, false
	}
	var body strings.Builder
	packet(&body, "command=ls-refs\n")
	body.WriteString("0001")
	packet(&body, "peel\n")
	for _, pattern := range patterns {
		if !strings.HasPrefix(pattern, "refs/") {
			return nil, false
		}
		packet(&body, "ref-prefix "+strings.TrimSuffix(pattern, "*")+"\n")
	}
	body.WriteString("0000")
	text, err := h.postListing(ctx, body.String())
	if err != nil || len(text) == maxListing {
		return nil, false
	}
	lines, listed = packets(text)
	if !listed {
		h.listed.mu.Lock()
		defer h.listed.mu.Unlock()
		h.listed.off = true
	}
	return lines, listed
}

// packet writes one line of git's protocol: its length in hex, itself included.
func packet(b *strings.Builder, line string) { fmt.Fprintf(b, "%04x%s", len(line)+4, line) }

// request returns an HTTP request to the remote, with credentials.
func (h *httpRemote) request(ctx context.Context, method, path string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(h.cmd.remoteURL(), "/")+"/"+path, body)
	if err != nil {
		return nil, err
	}
	req.Header.Set("User-Agent", "git/2 (chant)")
	if h.cmd.auth.Header == nil {
		return req, nil
	}
	header, err := h.cmd.auth.Header(ctx)
	if name, value, found := strings.Cut(header, ":"); found {
		req.Header.Set(name, strings.TrimSpace(value))
	}
	return req, err
}

func (h *httpRemote) postListing(ctx context.Context, body string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, listingTimeout)
	defer cancel()
	req, err := h.request(ctx, http.MethodPost, "git-upload-pack", strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Git-Protocol", "version=2")
	req.Header.Set("Content-Type", "application/x-git-upload-pack-request")
	req.Header.Set("Accept", "application/x-git-upload-pack-result")
	resp, err := h.listed.client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the remote returned %d", resp.StatusCode)
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxListing))
	return string(text), err
}

// packets splits pkt-lines up to the flush packet. whole is false if the text is malformed or reports an error.
func packets(text string) (lines []string, whole bool) {
	for len(text) >= 4 {
		size, err := strconv.ParseUint(text[:4], 16, 16)
		switch {
		case err != nil:
			return nil, false
		case size == 0:
			return lines, len(text) == 4
		case size <= 4 || int(size) > len(text) || strings.HasPrefix(text[4:], "ERR "):
			return nil, false
		}
		lines, text = append(lines, text[4:size]), text[size:]
	}
	return nil, false
}
