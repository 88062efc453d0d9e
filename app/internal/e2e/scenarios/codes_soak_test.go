//go:build soak

package scenarios_test

import (
	"maps"
	"os"
	"strings"
	"testing"
)

func TestAHotfixByCode(t *testing.T) {
	t.Parallel()
	w, p, _ := offerHotfix(t, "server")
	offered := code(w, p, "prod")
	w.say(p, remark{"alice", offered, refused("needs a reason")}, remark{"alice", strings.Replace(offered, "WHY", "the shop is down", 1), counted("")})
	w.noted(p, "prod", "applied")
	w.holds("b", "second")
	w.holds("a", "first")
}

func TestALineOfSeveralRootsOutlastsAnUnapprovedMerge(t *testing.T) {
	t.Parallel()
	for _, changes := range []string{"c", "b"} {
		w := newWorld(t, "server", []string{byRoot + `, "requireReview": true`}, withThirdRoot, func(w *world, files map[string]string) {
			maps.Copy(files, root("c", "first"))
			w.check(os.WriteFile(w.state("c"), []byte(`"first"`), 0o600))
		})
		w.react = server(w)
		p := w.proposeBoth()
		w.merge(p)
		w.noted(p, "prod", "chant approve green-")
		both := code(w, p, "prod")
		second := w.propose(changes, "third")
		w.merge(second)
		w.noted(second, "prod", "chant approve green-")
		if changes == "b" {
			w.say(p, remark{"alice", both, refused("no plan that waits here has this code")})
			w.holds("a", "first")
			continue
		}
		w.say(p, remark{"bob", both, refused("authors cannot approve")})
		w.holds("a", "first")
		w.say(p, remark{"alice", both, counted("")})
		w.noted(p, "prod", ": applied")
		w.holds("a", "second")
		w.holds("b", "second")
	}
}

const hashingReader = `resource "terraform_data" "node" { input = md5(net.last) }`

func TestTheLineOfARoundOutlastsAnUnrelatedMerge(t *testing.T) {
	t.Parallel()
	for _, form := range []string{"short", "full"} {
		w := withReader(t, "server", byRoot, hashingReader, withThirdRoot)
		p := addSubnet(w)
		w.say(p, remark{"alice", code(w, p, "prod"), counted("")})
		w.merge(p)
		line := w.line(p, "prod", "green-")
		if form == "short" {
			line = code(w, p, "prod")
		}
		deliver(w, "unrelated", root("c", "first"))
		w.say(p, remark{"alice", line, counted("")})
		wantFollowed(w, p, "b")
	}
}

func TestAHotfixOutlastsARound(t *testing.T) {
	t.Parallel()
	w := withReader(t, "server", byRoot, hashingReader, withThirdRoot, func(_ *world, files map[string]string) {
		files["chant.workspace.json"] = `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [
			{"name": "dev", "gate": "dev", "components": ["c"], "branch": "main", "applyOnMerge": true, "applyBy": "root"},
			{"name": "prod", "after": "dev", "components": ["a", "b"], "branch": "main", "applyOnMerge": true, "applyBy": "root"}]}}`
	})
	files := subnets("a", "b")
	maps.Copy(files, root("c", "untested"))
	maps.Copy(files, readerOf(w, "b", "a", hashingReader+"\n"+`output "seen" { value = net.last }`+"\n"+`resource "terraform_data" "fix" {}`))
	p := w.open(w.forge.User("bob"), "fix", files)
	w.say(p, remark{"alice", code(w, p, "prod"), counted("")})
	w.merge(p)
	for _, line := range shortLine.FindAllString(w.noted(p, "prod", "Apply a hotfix"), -1) {
		w.say(p, remark{"alice", strings.Replace(line, "WHY", "outage", 1), counted("")})
	}
	wantSecondApproval(w, p)
}
