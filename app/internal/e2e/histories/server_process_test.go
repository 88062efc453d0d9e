//go:build e2e || soak

package histories

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// patience ends a wait for a server that never becomes idle. Passing histories do not depend on it.
const patience = 5 * time.Minute

// A server is chant serve, with its workers. It is watched through its metrics, as an operator would.
type server struct {
	machine
	*process // the process that serves the webhooks and pages

	program  string
	forge    *forgetest.Forge
	workers  []*process
	settings string // extra settings of all processes
}

// A process is one chant serve.
type process struct {
	name    string // of its state directory and its log
	pool    string // "" without pools
	address string
	cmd     *exec.Cmd // nil while it is stopped
	exited  chan struct{}
}

func newProcess(t *testing.T, name, pool string) *process {
	t.Helper()
	return &process{name: name, pool: pool, address: "127.0.0.1:" + testenv.Port(t)}
}

func (p *process) logFile() string { return p.name + ".log" }

func (s *server) processes() []*process { return append([]*process{s.process}, s.workers...) }

// usePools gives the server a PostgreSQL server and a worker for each pool. Call remove once they have stopped.
func (s *server) usePools() (remove func()) {
	testenv.Postgres(s.t)
	database, err := testenv.StartPostgres(s.t.Context())
	s.check(err)
	s.pool = noPool
	s.workers = []*process{newProcess(s.t, "worker-"+prodPool, prodPool), newProcess(s.t, "worker-"+otherPool, otherPool)}
	// Only the debug level logs a job that had nothing to do.
	s.settings += fmt.Sprintf("database: %q\nlogLevel: debug\n%s", database.URL, poolSettings)
	return func() { s.check(database.Remove()) }
}

// configure connects the server to the forge. It sweeps only when it starts or a history asks.
func (s *server) configure(app *forgetest.App, planner string) {
	const secret = "a-secret-of-the-histories"
	s.write(".", map[string]string{"app.pem": string(app.PrivateKeyPEM()), "chant.yaml": fmt.Sprintf(`listen: %s
externalUrl: http://%[1]s
stateDir: %q
writablePaths: [%q]
repositories: [acme/infra]
isolation: none
terraform: %q
sweepInterval: 24h
github: {webUrl: %q, apiUrl: %q, appId: %d, privateKey: "file:app.pem", webhookSecrets: [%s]}
`, s.address, s.path(s.name), s.path("state"), planner, s.forge.URL(), s.forge.APIURL(), app.ID, secret) + s.settings})
	app.Deliver("http://"+s.address+"/webhooks/github", secret)
}

// start returns once every process answers and the server has begun its first sweep.
func (s *server) start() {
	for _, p := range s.processes() {
		s.launch(p)
	}
	isSilent := func(p *process) bool { return !p.look().answered }
	if !s.await(func() bool { return s.look().sweeps > 0 && !slices.ContainsFunc(s.workers, isSilent) }) {
		s.t.Fatalf("the server does not start:\n%s", s.logs())
	}
}

func (s *server) launch(p *process) {
	log := forgetest.Must(os.OpenFile(s.path(p.logFile()), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer log.Close()
	args := []string{"serve", "--config", s.path("chant.yaml")}
	if p.pool != "" {
		args = append(args, "--pool", p.pool, "--set", "listen="+p.address, "--set", "stateDir="+s.path(p.name))
	}
	cmd := s.command(".", s.program, args...)
	exited := make(chan struct{})
	cmd.Env = append(cmd.Env, "GOGC=400")
	cmd.Stderr = log
	s.check(cmd.Start())
	p.cmd = cmd
	p.exited = exited
	go func() {
		cmd.Wait()
		close(exited)
	}()
}

func (s *server) stop(signal syscall.Signal) {
	running := slices.DeleteFunc(s.processes(), func(p *process) bool { return p.cmd == nil })
	for _, p := range running {
		p.cmd.Process.Signal(signal)
	}
	for _, p := range running {
		<-p.exited
		p.cmd = nil
	}
}

func (s *server) logs() (text string) {
	for _, p := range s.processes() {
		text += string(s.read(p.logFile()))
	}
	return text
}

// trespass judges the log of each process that has a pool.
func (s *server) trespass() *fault {
	for _, p := range s.processes() {
		if p.pool == "" {
			continue
		}
		if f := trespass(p.pool, string(s.read(p.logFile()))); f != nil {
			return f
		}
	}
	return nil
}

// A workload is what the metrics say about the queue.
type workload struct {
	answered bool
	active   string // a job that runs or will run soon
	failing  string // one that has failed so often that its next try is far off
	sweeps   int
}

var (
	jobSeries   = regexp.MustCompile(`(?m)^chant_jobs\{kind="(.*)",state="(.*)"\} [1-9]`)
	sweepSeries = regexp.MustCompile(`(?m)^chant_job_duration_seconds_count\{kind="sweep",outcome="done"\} (\d+)`)
	// Compressing the metrics would cost more than collecting them.
	metricsClient = http.Client{Timeout: patience, Transport: &http.Transport{DisableCompression: true}}
)

func (p *process) look() (w workload) {
	response, err := metricsClient.Get("http://" + p.address + "/metrics")
	if err != nil {
		return w
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	w.answered = err == nil && response.StatusCode == http.StatusOK
	for _, job := range jobSeries.FindAllStringSubmatch(string(text), -1) {
		if job[2] == "retryable" {
			w.failing = job[1]
		} else {
			w.active = job[1]
		}
	}
	if match := sweepSeries.FindSubmatch(text); match != nil {
		w.sweeps = forgetest.Must(strconv.Atoi(string(match[1])))
	}
	return w
}

var (
	blockTag = regexp.MustCompile(`</?(?:pre|p|div|tr|li|button)\b[^>]*>`)
	anyTag   = regexp.MustCompile(`<[^>]*>`)
)

// get returns the body of one of the server's pages, or "" if it does not open.
func (s *server) get(path string) string {
	response, err := metricsClient.Get("http://" + s.address + path)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(body)
}

func plainText(markup string) sight {
	return sight(html.UnescapeString(anyTag.ReplaceAllString(blockTag.ReplaceAllString(markup, "\n"), "")))
}

// idle waits until the server has no job to run and the forge no webhook to send, or until patience runs out. A webhook
// is stored together with its job, so none hides between the two.
func (s *server) idle() (last workload) {
	sent := func() int {
		s.check(s.forge.Quiesce(s.t.Context()))
		return len(s.forge.Deliveries())
	}
	s.await(func() bool {
		before := sent()
		last = s.look()
		return last.answered && last.active == "" && sent() == before
	})
	return last
}

// await looks less often the longer it waits, to leave the CPU to the server.
func (s *server) await(done func() bool) bool {
	deadline := time.Now().Add(patience)
	for pause := 30 * time.Millisecond; !done(); pause = min(pause*3/2, 300*time.Millisecond) {
		time.Sleep(pause)
		for _, p := range s.processes() {
			select {
			case <-p.exited:
				s.t.Fatalf("%s has exited:\n%s", p.name, s.read(p.logFile()))
			default:
			}
		}
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
