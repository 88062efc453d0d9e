package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// age compares the processor time of one pull request, on the command line, in an old and a new repository.
func age(ctx context.Context, b *bench) error {
	old, young := &aged{merges: b.of(5000, 300)}, &aged{merges: 5}
	defer old.close()
	defer young.close()
	if err := errors.Join(old.create(ctx, b), young.create(ctx, b)); err != nil {
		return err
	}
	// The first round creates the state and fills the caches.
	taken, err := inTurn(1+b.of(7, 2), func() (float64, error) { return old.ship(ctx) }, func() (float64, error) { return young.ship(ctx) })
	if err != nil {
		return err
	}
	figure := fmt.Sprintf("CPU for one pull request after %d merges", old.merges)
	b.note(figure, taken[0][1:], " s")
	b.note("CPU for one pull request after 5 merges", taken[1][1:], " s")
	b.atMost(figure+", against after 5", over(taken[0], taken[1])[1:], 1.5, ratio)
	return nil
}

// aged is a clone of a repository with some applied merges. The forge runs in this process, so its work is not counted.
type aged struct {
	monorepo

	merges, shipped int
	world           world
}

func (a *aged) close() { a.world.close() }

func (a *aged) create(ctx context.Context, b *bench) (err error) {
	a.b = b
	a.dir, err = b.tempDir("age")
	if err != nil {
		return err
	}
	w := &a.world
	w.roots, w.code, w.post, w.state = 3, dataRoot, &postOffice{}, filepath.Join(a.dir, "state")
	w.forge, err = forgetest.NewGitHub(forgetest.Options{Dir: filepath.Join(a.dir, "forge")})
	if err != nil {
		return err
	}
	if err := errors.Join(os.Mkdir(w.state, 0o700), w.populate(map[string]string{".gitignore": ".chant/\n"})); err != nil {
		return err
	}
	if err := importMerges(ctx, w.repo.Dir(), a.merges); err != nil {
		return err
	}
	remote, err := url.Parse(w.repo.GitURL())
	if err != nil {
		return err
	}
	token := w.forge.Token(w.alice)
	remote.User = url.UserPassword("x-access-token", token)
	a.env = []string{"GITHUB_REPOSITORY=" + w.repo.FullName(), "GITHUB_SERVER_URL=" + w.forge.URL(), "GITHUB_API_URL=" + w.forge.APIURL(), "CHANT_FORGE_TOKEN=" + token}
	_, _, err = a.run(ctx, ".", "git", "clone", "-q", remote.String(), "clone")
	return err
}

// importMerges adds commits to main, four hours apart, each with its green tag and its records on the ledger.
func importMerges(ctx context.Context, dir string, n int) error {
	signer, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		return err
	}
	at := func(i int) time.Time { return time.Now().Add(-time.Duration(n+12-i) * 4 * time.Hour) }
	var stream strings.Builder
	commit := func(i int, branch string, files ...ledger.File) {
		stream.WriteString(strings.Replace(importCommit(branch, files...), "> 0 +0000", fmt.Sprintf("> %d +0000", at(i).Unix()), 1))
	}
	stream.WriteString("reset refs/heads/main\nfrom refs/heads/main^0\n")
	for i := range n {
		commit(i, "main", ledger.File{Path: "README", Content: []byte(strconv.Itoa(i))})
	}
	list, err := shellIn(ctx, dir, "git fast-import --quiet && git rev-list --reverse main", stream.String())
	if err != nil {
		return err
	}
	stream.Reset()
	for i, commits := 1, strings.Fields(list); i <= n; i++ {
		files, err := appliedPull(signer, 1000+i, commits[i-1], commits[i])
		if err != nil {
			return err
		}
		merge, applied := files[len(files)-2], files[len(files)-1]
		commit(i, ledger.Branch, files[:len(files)-2]...)
		commit(i, ledger.Branch, merge)
		commit(i, ledger.Branch, applied, ledger.File{Path: record.GreenApplyPath("", "prod"), Content: applied.Content})
		tag := green.Due(project.Green{OnMerge: true}, commits[i], "main", nil, green.Verdict{State: green.Pass}, at(i))
		fmt.Fprintf(&stream, "tag %s\nfrom %s\ntagger bench <bench@example.com> %d +0000\ndata %d\n%s\n", tag.Name, tag.Commit, at(i).Unix(), len(tag.Message), tag.Message)
	}
	_, err = shellIn(ctx, dir, "git fast-import --quiet && git pack-refs --all", stream.String())
	return err
}

// ship plans, approves, records and applies a new value, and returns chant's processor time in seconds.
func (a *aged) ship(ctx context.Context) (seconds float64, err error) {
	w := &a.world
	a.shipped++
	branch, value := fmt.Sprint("change", a.shipped), fmt.Sprint("value", a.shipped)
	git := func(script string) {
		if err == nil {
			_, _, err = a.run(ctx, "clone", "sh", "-ec", script)
		}
	}
	chant := func(args ...string) string {
		if err != nil {
			return ""
		}
		out, cpu, runErr := a.run(ctx, "clone", append([]string{a.b.chant}, args...)...)
		seconds, err = seconds+cpu.Seconds(), runErr
		return string(out)
	}
	stage := func(args ...string) string {
		return chant(append(args, "--terraform", a.b.terraform, "--writable", w.state)...)
	}
	err = os.WriteFile(filepath.Join(a.dir, "clone", "roots", rootName(0), "main.tf"), []byte(rootText(value)), 0o600)
	if git("git switch -qc " + branch + "; git commit -qam Change; git push -q origin HEAD"); err != nil {
		return 0, err
	}
	pull, err := w.repo.OpenPullRequest(w.bob, branch, "main", "Change")
	if err != nil {
		return 0, err
	}
	_, line, _ := strings.Cut(stage("components", "pr-plan", "--base", "origin/main", "--pr", strconv.Itoa(pull.Number)), "chant approve ")
	line, _, _ = strings.Cut(line, " --approver")
	if chant(append(strings.Fields("approve "+line), "--approver", "github@"+strings.TrimPrefix(w.forge.URL(), "http://")+":alice")...); err == nil {
		_, err = pull.Merge("merge", w.alice)
	}
	git("git switch -q main; git pull -q --ff-only; tag=ci/green/$(git rev-parse HEAD); git tag $tag; git push -q origin $tag")
	stage("ci", "run", "record", "--forge", "github")
	stage("components", "pr-apply", "--green")
	if err != nil {
		return 0, err
	}
	if state, err := os.ReadFile(w.stateFile(w.state, rootName(0))); err != nil || !strings.Contains(string(state), value) {
		return 0, errors.Join(fmt.Errorf("the state does not have %s", value), err)
	}
	return seconds, nil
}
