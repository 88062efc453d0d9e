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
	"strconv"
	"syscall"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// patience ends a wait for a server that never becomes idle. Passing histories do not depend on it.
const patience = 5 * time.Minute

// A server is chant serve. It is watched through its metrics, as an operator would.
type server struct {
	machine

	program, address string
	forge            *forgetest.Forge
	process          *exec.Cmd
	exited           chan struct{}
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
`, s.address, s.path("server"), s.path("state"), planner, s.forge.URL(), s.forge.APIURL(), app.ID, secret)})
	app.Deliver("http://"+s.address+"/webhooks/github", secret)
}

// start returns once the server has begun its first sweep.
func (s *server) start() {
	log := forgetest.Must(os.OpenFile(s.path("server.log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer log.Close()
	process := s.command(".", s.program, "serve", "--config", s.path("chant.yaml"))
	exited := make(chan struct{})
	process.Env = append(process.Env, "GOGC=400")
	process.Stderr = log
	s.check(process.Start())
	s.process = process
	s.exited = exited
	go func() {
		process.Wait()
		close(exited)
	}()
	if !s.await(func() bool { return s.look().sweeps > 0 }) {
		s.t.Fatalf("the server does not start:\n%s", s.read("server.log"))
	}
}

func (s *server) stop(signal syscall.Signal) {
	if s.process != nil {
		s.process.Process.Signal(signal)
		<-s.exited
		s.process = nil
	}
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

func (s *server) look() (w workload) {
	response, err := metricsClient.Get("http://" + s.address + "/metrics")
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

// page returns the text of one of the server's pages, or "" if it does not open.
func (s *server) page(path string) sight {
	response, err := metricsClient.Get("http://" + s.address + path)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	markup, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return sight(html.UnescapeString(anyTag.ReplaceAllString(blockTag.ReplaceAllString(string(markup), "\n"), "")))
}

// idle waits until the server has no job to run and the forge no webhook to send, or for as long as
// it has patience. A webhook is stored together with its job, so none hides between the two.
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
		select {
		case <-s.exited:
			s.t.Fatalf("the server has exited:\n%s", s.read("server.log"))
		case <-time.After(pause):
		}
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
