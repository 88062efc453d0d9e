package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/sys/unix"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ageLimit is how many times as much anything may cost in the old repository.
const ageLimit = 1.5

// oldServer compares the processor time of a server with an old repository, and of one with a young repository.
func oldServer(ctx context.Context, b *bench) error {
	old := &servedHistory{merges: b.of(20_000, 600)}
	young := &servedHistory{merges: 200}
	for _, s := range []*servedHistory{old, young} {
		if err := s.start(ctx, b); err != nil {
			return err
		}
		defer s.close()
	}
	compare := func(what string, ofOld, ofYoung []float64) {
		// The first round creates the state, and builds the index of the ledger.
		b.note(fmt.Sprintf("%s: first time, %d merges", what, old.merges), ofOld[:1], " ms")
		b.note(fmt.Sprintf("%s: %d merges", what, young.merges), ofYoung[1:], " ms")
		b.atMost(fmt.Sprintf("%s: %d merges, against %d", what, old.merges, young.merges), over(ofOld, ofYoung)[1:], ageLimit, ratio)
	}
	taken, err := inTurn(1+b.of(5, 1), old.shipping(ctx), old.showing(ctx, 1, firstPages...), young.shipping(ctx), young.showing(ctx, 1, firstPages...))
	if err != nil {
		return err
	}
	compare("a pull request", taken[0], taken[2])
	compare("every list once, after a merge", taken[1], taken[3])
	for _, path := range firstPages {
		taken, err := inTurn(1+b.of(7, 1), old.showing(ctx, 10, path), young.showing(ctx, 10, path))
		if err != nil {
			return err
		}
		name, _, _ := strings.Cut(path, "?")
		compare(name, taken[0], taken[1])
	}
	return nil
}

// firstPages are those of every list. REPO stands for the repository's key.
var firstPages = []string{
	"/", "/repository?repo=REPO", "/roots", "/graph", "/root?repo=REPO&env=prod&name=r00", "/changes", "/runs", "/gates", "/deliveries", "/audit",
	"/api/v1/repositories", "/api/v1/roots", "/api/v1/runs", "/api/v1/gates", "/api/v1/drift", "/api/v1/rules",
}

// servedHistory is a server whose repository has some applied merges.
type servedHistory struct {
	*world

	merges, shipped int
	repoKey         string
}

func (s *servedHistory) start(ctx context.Context, b *bench) (err error) {
	history := func(dir string) error { return importPulls(ctx, dir, s.merges) }
	s.world, err = newWorld(ctx, b, settings{roots: 3, terraform: b.terraform, history: history})
	return err
}

// shipping takes a pull request from its plan to its apply.
func (s *servedHistory) shipping(ctx context.Context) sample {
	return func() (float64, error) {
		s.shipped++
		cost, err := s.costOf(func() error {
			_, err := s.timeApply(ctx, fmt.Sprint("value-", s.shipped), 1)
			return err
		})
		return cost, errors.Join(err, s.ask(ctx, "SELECT repo_key FROM runs LIMIT 1", &s.repoKey))
	}
}

// showing asks for some pages several times, and takes the mean.
func (s *servedHistory) showing(ctx context.Context, times int, paths ...string) sample {
	return func() (float64, error) {
		cost, err := s.costOf(func() error {
			for _, path := range slices.Repeat(paths, times) {
				if err := s.get(ctx, strings.Replace(path, "REPO", url.QueryEscape(s.repoKey), 1)); err != nil {
					return err
				}
			}
			return nil
		})
		return cost / float64(times), err
	}
}

func (s *servedHistory) get(ctx context.Context, path string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url()+path, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err == nil && (resp.StatusCode != http.StatusOK || strings.Contains(string(page), "Cannot ")) {
		return fmt.Errorf("%s answered %d: %.3000s", path, resp.StatusCode, page)
	}
	return err
}

// costOf returns the milliseconds of processor time that the server and its children take meanwhile.
func (s *servedHistory) costOf(work func() error) (float64, error) {
	before := familyTime(s.pid())
	err := work()
	return (familyTime(s.pid()) - before) * 1e3, err
}

// familyTime is the processor time of a process and of all that it has started, in seconds.
func familyTime(pid string) float64 {
	number, _ := strconv.ParseInt(pid, 10, 32)
	var own unix.Timespec
	_ = unix.ClockGettime(^int32(number)<<3|2, &own) // as clock_getcpuclockid(3) names it; the process may have ended
	_, ended, _ := processorTime(pid)
	seconds := time.Duration(own.Nano()).Seconds() + ended
	for _, child := range childrenOf(pid) {
		seconds += familyTime(child)
	}
	return seconds
}

// firstPull is the number before those of imported pull requests. The forge gives the lower ones.
const firstPull = 1000

// importPulls adds merge commits to main, four hours apart, each with its green tag and its records on the ledger.
func importPulls(ctx context.Context, dir string, n int) error {
	signer, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		return err
	}
	now := time.Now()
	at := func(i int) time.Time { return now.Add(-time.Duration(n+12-i) * 4 * time.Hour) }
	var stream strings.Builder
	stream.WriteString("reset refs/heads/main\nfrom refs/heads/main^0\n")
	for i := 1; i <= n; i++ {
		who := fmt.Sprintf("committer bench <bench@example.com> %d +0000\ndata 0\n", at(i).Unix())
		file := fmt.Sprintf("M 644 inline README\ndata 8\n%08d\n", i)
		fmt.Fprintf(&stream, "commit refs/pull/%d/head\nmark :%d\n%sfrom refs/heads/main\n%s", firstPull, i, who, file)
		fmt.Fprintf(&stream, "commit refs/heads/main\n%smerge :%d\n%s", who, i, file)
	}
	list, err := shellIn(ctx, dir, "git fast-import --quiet && git rev-list --reverse --first-parent main", stream.String())
	if err != nil {
		return err
	}
	stream.Reset()
	var files []ledger.File
	var tags []string
	for i, commits := 1, strings.Fields(list); i <= n; i++ {
		more, err := shippedPull(signer, firstPull+i, commits[i-1], commits[i], at(i))
		if err != nil {
			return err
		}
		files = append(files, more...)
		// A commit for each record would write the directory of gates 20,000 times, which takes minutes.
		if i%100 == 0 || i == n {
			stream.WriteString(importCommit(ledger.Branch, files...))
			files = nil
		}
		tag := green.Due(project.Green{OnMerge: true}, commits[i], "main", nil, green.Verdict{State: green.Pass}, at(i))
		tags = append(tags, "refs/tags/"+tag.Name)
		fmt.Fprintf(&stream, "tag %s\nmark :1\nfrom %s\ntagger bench <bench@example.com> %d +0000\ndata %d\n%s\n", tag.Name, tag.Commit, at(i).Unix(), len(tag.Message), tag.Message)
		fmt.Fprintf(&stream, "get-mark :1\nreset refs/tags/%s\nfrom %040d\n\n", tag.Name, 0)
	}
	objects, err := shellIn(ctx, dir, "git fast-import --quiet", stream.String())
	if err != nil {
		return err
	}
	return writePacked(ctx, dir, tags, strings.Fields(objects))
}

// writePacked adds refs to a repository that has no packed ones. A file for each would take minutes.
func writePacked(ctx context.Context, dir string, refs, objects []string) error {
	var packed strings.Builder
	for i, object := range objects {
		packed.WriteString(object + " " + refs[i] + "\n")
	}
	_, err := shellIn(ctx, dir, "cat >packed-refs && git pack-refs --all", packed.String())
	return err
}

// shippedPull is appliedPull at a time, for a change to one of three roots, with the record of that change.
func shippedPull(signer ssh.Signer, number int, base, commit string, at time.Time) ([]ledger.File, error) {
	files, err := appliedPull(signer, number, base, commit)
	if err != nil {
		return nil, err
	}
	last := len(files) - 1
	merge, mergeErr := record.ParseMerge(files[last-1].Content)
	apply, applyErr := record.ParseApply(files[last].Content)
	when := at.UTC().Format("2006-01-02T15:04:05.000Z")
	root := rootName(number % 3)
	merge.Timestamp = when
	merge.Changed = []string{root}
	apply.Timestamp = when
	change := record.ResourceChange{Address: "terraform_data.this", Action: "update", Pulls: []int{number}, Approvers: apply.ApprovedBy}
	run := record.Changes{Env: "prod", Commit: commit, Timestamp: when, Ended: true, Roots: []record.RootChanges{
		{Root: root, Op: merge.Op, Outcome: record.OutcomeApplied, Resources: []record.ResourceChange{change}},
	}}
	files[last-1].Content = merge.JSON()
	files[last].Content = apply.JSON()
	return append(files,
		ledger.File{Path: record.GreenApplyPath("", "prod"), Content: apply.JSON()},
		ledger.File{Path: record.ChangesPath("", "prod", commit, "bench"), Content: run.JSON()},
	), errors.Join(mergeErr, applyErr)
}
