//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

const otherBranch = "release" // which is not deployed

// A serverWorld is the forge, the server and the states of one history.
type serverWorld struct {
	machine
	network

	server       *server
	forge        *forgetest.Forge
	installation *forgetest.Installation
	repo         *forgetest.Repo
	judge        *serverJudge
	history      serverHistory
	branch       string                     // the present name of the deployed branch
	accounts     map[string]*forgetest.User // by their first login
	pulls        []*serverPull
	version      int // of the newest input
	log          strings.Builder
	seconds      secondApprovals
	onlyCounts   bool // a needless approval is no fault
}

type serverPull struct {
	*forgetest.Pull
	*request

	name      string
	elsewhere bool // its base is otherBranch

	statusesAtRest map[string]int // how many statuses its head had when the server was last idle
	askedAtRest    bool           // its status asked for a new approval when the server was last idle
	runsSeen       set            // each root with each run whose plan a note has shown
	mustShow       []input        // the drift of its roots when someone asked for a plan
}

// play runs a history. It returns the first fault or nil, the approvals that were asked for a second time, and what its
// people saw.
func (s *serverSuite) play(t *testing.T, h serverHistory) (*fault, secondApprovals, string) {
	t.Helper()
	dir := forgetest.Must(os.MkdirTemp("", "history-")) //nolint:usetesting // with the test's name, it is too long for a provider's socket
	t.Cleanup(func() { machine{t, dir}.check(os.RemoveAll(dir)) })
	w := &serverWorld{machine: machine{t, dir}, history: h, branch: "main", onlyCounts: onlyCounts()}
	w.accounts = map[string]*forgetest.User{}
	w.check(os.CopyFS(w.dir, os.DirFS(s.template)))
	w.forge = forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: w.path("forge")}))
	defer w.forge.Close()
	w.server = &server{machine: w.machine, process: newProcess(t, "server", ""), program: s.chant, forge: w.forge}
	if h.has(withPools) {
		defer w.server.usePools()()
	}
	defer w.server.stop(syscall.SIGKILL)
	w.adopt(s)
	f := w.run()
	w.logPulls()
	fmt.Fprintf(&w.log, "\n# the server's warnings and errors\n%s", w.complaints())
	return f, w.seconds, w.log.String()
}

func (w *serverWorld) run() *fault {
	if f := w.settle(); f != nil {
		return f
	}
	for _, m := range w.history.moves {
		if f := w.step(m); f != nil {
			return f
		}
	}
	if f := w.step(move{who: outsider, act: follows}); f != nil {
		return f
	}
	if w.history.has(withPools) && len(without(w.judge.deployed, w.judge.revisions[0].inputs)) > 0 && !showsApply(w.server.logs()) {
		return &fault{wrongPool, "a state has changed, and no log says who applied it"}
	}
	if f := w.finished(); f != nil {
		return f
	}
	if f := w.staysAsItIs(); f != nil {
		return f
	}
	return creditJudge{w}.credits()
}

// adopt pushes roots that are deployed already, with the declaration that chant init writes for them.
func (w *serverWorld) adopt(s *serverSuite) {
	w.repo = forgetest.Must(w.forge.CreateRepo("acme", "infra"))
	for _, who := range append([]string{outsider}, authors...) {
		w.repo.SetPermission(w.user(who), "write")
	}
	if w.history.has(withCentralQuorum) {
		w.repo.SetPermission(w.user(secondOutsider), "write")
	}
	w.repo.SetPermission(w.user(reader), "read")
	w.repo.SetPermission(w.user(admin), "admin")

	files := newRoot(w.dir, "prod-app", 0)
	maps.Copy(files, newRoot(w.dir, "prod-db", 0))
	if w.history.has(withDev) {
		maps.Copy(files, newRoot(w.dir, "dev-app", 0))
	} else {
		w.check(os.Remove(w.path(stateFile("dev-app"))))
	}
	files[outputFile] = map[bool]string{false: outputText, true: knownOutput}[w.history.has(withKnownOutput)]
	if w.history.has(withReader) {
		maps.Copy(files, newReader(w.dir))
	} else {
		w.check(os.Remove(w.path(stateFile(readerRoot))))
	}
	if w.history.has(withPreview) {
		passOutputOn(w, files)
	}
	if !w.history.has(withTenants) {
		w.check(os.Remove(w.path(stateFile(firstTenant))))
	}
	if w.history.has(withDrift) {
		w.useCloud(s.cloud(w.t), files)
	}
	if w.history.has(withSecret) {
		w.addSecret(files)
	}
	if w.history.has(withCI) {
		files[".github/workflows/ci.yml"] = workflow
	}
	w.write("infra", files)
	w.must("infra", "git", "init", "-q", "--template=", "-b", w.branch)
	w.must("infra", s.chant, "init", "--forge", "github", "--branch", w.branch)
	files[configFile] = string(w.read("infra/" + configFile))
	files[workspaceFile] = string(w.read("infra/" + workspaceFile))
	if w.history.has(manually) {
		files[workspaceFile] = strings.Replace(files[workspaceFile], `"name": "prod"`, `"name": "prod", "applyOnMerge": false`, 1)
	}
	if w.history.has(separately) {
		files[workspaceFile] = strings.Replace(files[workspaceFile], combinedSetting, separateSetting, 1)
	}
	if w.history.has(withQuorum) {
		files[workspaceFile] = strings.Replace(files[workspaceFile], `"applyBy":`, `"minApprovals": 2, "applyBy":`, 1)
	}
	if w.history.has(unblocked) {
		files[workspaceFile] = strings.ReplaceAll(files[workspaceFile], `"blockMerge": true`, `"blockMerge": false`)
	}
	if w.history.has(withCentralPolicy) {
		w.write("policy", map[string]string{"workers.rego": centralPolicy})
	}
	if w.history.has(withCentralReview) {
		w.dropReviewRule(files)
	}
	account := "github@" + strings.TrimPrefix(w.forge.URL(), "http://") + ":"
	files.addGuards(w.history, w.dir, account)
	w.server.settings += w.history.centralSettings(account, w.path("policy"))
	first := forgetest.Must(w.repo.Commit(w.branch, files, w.user(admin)))
	w.check(w.repo.ForcePush(otherBranch, first, w.user(admin)))
	w.judge = newServerJudge(forgetest.Must(files.revision(first)))
	w.judge.history = w.history
	w.runChecks(first, move{})

	app := forgetest.Must(w.forge.CreateApp(forgetest.AppOptions{Slug: "chant"}))
	w.installation = forgetest.Must(app.Install("acme"))
	w.server.configure(app, s.planner)
	w.server.start()
}

// dropReviewRule leaves that rule to the server.
func (w *serverWorld) dropReviewRule(files checkout) {
	before, after, found := strings.Cut(files[workspaceFile], reviewSetting)
	if !found {
		w.t.Fatalf("chant init no longer writes %s", reviewSetting)
	}
	files[workspaceFile] = before + after
}

// git runs in the forge's repository, as a person.
func (w *serverWorld) git(who string, args ...string) (string, error) {
	person := w.user(who).Person()
	cmd := w.command(".", "git", append([]string{"-C", w.repo.Dir(), "-c", "user.name=" + person.Name, "-c", "user.email=" + person.Email}, args...)...)
	now := fmt.Sprint(w.forge.Now().Unix(), " +0000")
	cmd.Env = append(cmd.Env, "GIT_AUTHOR_DATE="+now, "GIT_COMMITTER_DATE="+now)
	out, err := cmd.Output()
	return strings.TrimSuffix(string(out), "\n"), err
}

// files reads a commit with one process.
func (w *serverWorld) files(rev string) checkout {
	files := checkout{}
	for line := range strings.SplitSeq(forgetest.Must(w.git(admin, "grep", "-z", "^", rev)), "\n") {
		name, text, _ := strings.Cut(strings.TrimPrefix(line, rev+":"), "\x00")
		files[name] += text + "\n"
	}
	return files
}

// deployed reads the states.
func (w *serverWorld) deployed() (inputs []input) {
	for _, root := range serverRoots {
		for _, values := range forgetest.Must(parseState(w.read(stateFile(root)))) {
			if match := writtenInput.FindStringSubmatch(values[".input"]); match != nil {
				inputs = append(inputs, input(match[1]))
			}
		}
	}
	return inputs
}

// failedInputs reads what the provisioners have logged.
func (w *serverWorld) failedInputs() (inputs []input) {
	for _, root := range serverRoots {
		for line := range strings.FieldsSeq(string(w.read(failureLog(root)))) {
			inputs = append(inputs, input(line))
		}
	}
	return inputs
}

// notes returns what chant's notes on a pull request say of each environment.
func (w *serverWorld) notes(p *serverPull) (notes []sight) {
	for _, c := range w.repo.Comments(p.Number) {
		if strings.HasPrefix(c.Body, "<!-- chant-pr:") && !strings.HasPrefix(c.Body, combinedMarker) {
			notes = append(notes, sight(c.Body))
		}
	}
	combined := w.reading(p)
	for _, env := range combined.envs {
		notes = append(notes, combined.sight(env))
	}
	return notes
}

// reading is empty without a combined note.
func (w *serverWorld) reading(p *serverPull) reading {
	if c, err := w.repo.CommentWith(p.Number, combinedMarker); err == nil {
		return read(c.Body)
	}
	return reading{}
}

// statuses returns those of a commit whose names start with a prefix.
func (w *serverWorld) statuses(commit, prefix string) []forgetest.Status {
	return slices.DeleteFunc(w.repo.Statuses(commit), func(s forgetest.Status) bool { return !strings.HasPrefix(s.Context, prefix) })
}

func (w *serverWorld) logPulls() {
	for _, p := range w.pulls {
		fmt.Fprintf(&w.log, "\n# %s is #%d, %s, with head %.12s and merge %.12s\n", p.name, p.Number, p.State(), p.Head(), p.MergeCommit())
		for _, commit := range []string{p.Head(), p.MergeCommit()} {
			for _, s := range w.statuses(commit, "chant/") {
				fmt.Fprintf(&w.log, "%.12s %s %s: %s\n", commit, s.Context, s.State, s.Description)
			}
		}
		for _, c := range w.repo.Comments(p.Number) {
			fmt.Fprintf(&w.log, "%s wrote:\n\t%s\n", c.Author.Login, strings.NewReplacer("\n\n", "\n\t", "\n", "\n\t").Replace(strings.TrimSpace(c.Body)))
		}
	}
}

func (w *serverWorld) complaints() (text string) {
	for line := range strings.Lines(w.server.logs()) {
		if strings.Contains(line, "WARN") || strings.Contains(line, "ERROR") {
			text += line
		}
	}
	return text
}
