package kubectl

import (
	"context"
	"errors"
	"net/url"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/run"
)

// client runs kubectl in the sandbox for one plan or apply.
type client struct {
	rt                kinds.Runtime
	sink              engine.Sink
	dir               string
	env               []string
	files             *kinds.SharedFiles
	server, namespace string
	serverPath        string
	types             map[string]resource // set by discover
	secrets           []string            // masked in kubectl's diagnostics
	upstream          []string            // sensitive outputs, masked everywhere
	warnings          []string
	progress          run.Progress
}

// connect calls f with a client. f takes a slot of the pool for its heavy work only, so that
// it can wait for a rollout or for other steps without blocking them.
func (d driver) connect(t engine.Target, p *plan, sink engine.Sink, f func(*client) error) error {
	temp, err := exec.NewTempDir("", "kubectl")
	if err != nil {
		return err
	}
	defer temp.Remove()
	dir := temp.Path
	c := &client{rt: d.rt, sink: sink, dir: dir, upstream: p.Upstream, files: kinds.NewSharedFiles(d.rt)}
	defer c.files.Remove()
	if err := c.configure(t.Credentials, p.Context); err != nil {
		return err
	}
	return f(c)
}

func findKubectl() (string, error) {
	program, err := osexec.LookPath("kubectl")
	if err != nil {
		return "", userError("%w, because kubectl-apply needs kubectl; install it on chant's PATH", kinds.ErrUnavailable)
	}
	return filepath.EvalSymlinks(program)
}

// write creates a file for kubectl. Call it before the first run, which may change the
// directory's owner.
func (c *client) write(name string, data []byte) (string, error) {
	path := filepath.Join(c.dir, name)
	return path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600))
}

func (c *client) log(lines string) {
	if c.sink == nil {
		return
	}
	for line := range strings.Lines(exec.Mask(lines, c.upstream)) {
		c.sink(strings.TrimSuffix(line, "\n"))
	}
}

func (c *client) warn(warning string) {
	if warning = exec.Mask(warning, c.upstream); !slices.Contains(c.warnings, warning) {
		c.warnings = append(c.warnings, warning)
		c.log("Warning: " + warning)
	}
}

func (c *client) mask(diagnostics string) string {
	diagnostics = strings.NewReplacer(c.dir+"/repo/", "", c.dir, ".").Replace(diagnostics)
	// Shorter values would be masked by chance.
	secrets := slices.DeleteFunc(slices.Clone(c.secrets), func(s string) bool { return len(s) < 4 })
	return redact.Text(exec.Mask(diagnostics, append(secrets, c.upstream...)))
}

// noise is kubectl's own log lines, and its advice on flags that a step cannot set.
var noise = regexp.MustCompile(`(?m)^[EWI]\d{4} \d\d:.*\n|(?s:Please review the fields above.*?#conflicts\n?)`)

// withoutNoise removes noise from kubectl's standard error. It keeps the error that some builds report in a log line.
func withoutNoise(stderr string) string {
	return noise.ReplaceAllStringFunc(stderr, func(line string) string {
		_, cause, _ := strings.Cut(line, `"command failed" err=`)
		if text, err := strconv.Unquote(strings.TrimSpace(cause)); err == nil {
			return text + "\n"
		}
		return cause
	})
}

// run passes objects to kubectl on standard input. The result is not masked, but the error is.
func (c *client) run(ctx context.Context, objects []object, args ...string) (exec.Result, error) {
	if err := context.Cause(ctx); err != nil {
		return exec.Result{}, err
	}
	program, err := findKubectl()
	if err != nil {
		return exec.Result{}, err
	}
	var input strings.Builder
	for _, o := range objects {
		input.WriteString(o.String() + "\n")
		c.secrets = append(c.secrets, o.secrets()...)
	}
	cmd, err := c.files.Wrap(
		exec.Cmd{Args: append([]string{program}, args...), Dir: c.dir, Env: c.env, Stdin: strings.NewReader(input.String())},
		exec.View{ReadWrite: []string{c.dir}, ReadOnly: []string{program}, Limits: exec.DefaultLimits()})
	if err != nil {
		return exec.Result{}, err
	}
	res, err := exec.Run(ctx, cmd)
	if err != nil || res.ExitCode == 0 && len(res.Stderr) == 0 {
		return res, err
	}
	diagnostics := c.mask(withoutNoise(string(res.Stderr)))
	if res.ExitCode != 0 {
		failure := exec.Result{ExitCode: res.ExitCode, Stderr: []byte(diagnostics)}.Err("kubectl " + args[0])
		return res, engine.Tell(commandError{failure, string(res.Stderr)})
	}
	for line := range strings.Lines(diagnostics) {
		if warning, ok := strings.CutPrefix(line, "Warning: "); ok {
			c.warn(strings.TrimSpace(warning))
		}
	}
	return res, nil
}

// decode indexes the objects that kubectl printed by address.
func (c *client) decode(res exec.Result, err error) (map[string]object, error) {
	if err != nil {
		return nil, err
	}
	docs, err := parseDocuments("kubectl's output", res.Stdout)
	found := map[string]object{}
	for _, doc := range docs {
		o := object{doc.Value}
		found[o.address()] = o
		c.secrets = append(c.secrets, o.secrets()...)
	}
	return found, err
}

// get reads the objects that exist, by address.
func (c *client) get(ctx context.Context, objects ...object) (map[string]object, error) {
	if len(objects) == 0 {
		return map[string]object{}, nil
	}
	return c.decode(c.run(ctx, objects, "get", "--filename=-", "--ignore-not-found", "--output=json", "--show-managed-fields"))
}

// raw sends one request to a complete API path. Only some versions of kubectl prepend the path of the server's URL, so it
// uses the kubeconfig's cluster "origin", whose URL has no path.
func (c *client) raw(ctx context.Context, verb, uri string, body ...object) (exec.Result, error) {
	args := []string{verb, "--cluster=origin", "--raw=" + uri}
	if len(body) > 0 {
		args = append(args, "--filename=-")
	}
	return c.run(ctx, body, args...)
}

// collection returns the complete path of an object's resource.
func (c *client) collection(o object, resourceName string) string {
	version := text(o.Value, "apiVersion")
	uri := c.serverPath + "/api/" + version
	if strings.Contains(version, "/") {
		uri = c.serverPath + "/apis/" + version
	}
	if namespace := o.meta("namespace"); namespace != "" {
		uri += "/namespaces/" + url.PathEscape(namespace)
	}
	plural, _, _ := strings.Cut(resourceName, ".")
	return uri + "/" + plural
}

var (
	conflict    = regexp.MustCompile(`conflicts? with "([^"]*)"`)
	errConflict = errors.New("another field manager owns fields that the manifest changes")
)

// apply runs a server-side apply. It takes fields over only from chant's other stacks and s.TakeOver.
func (c *client) apply(ctx context.Context, s step, objects []object, flags ...string) (exec.Result, error) {
	if len(objects) == 0 {
		return exec.Result{}, nil
	}
	args := append([]string{"apply", "--server-side", "--field-manager=" + s.manager(), "--filename=-"}, flags...)
	res, err := c.run(ctx, objects, args...)
	conflicts := conflict.FindAllStringSubmatch(string(res.Stderr), -1)
	if err == nil || len(conflicts) == 0 {
		return res, err
	}
	var foreign []string
	for _, match := range conflicts {
		switch owner := match[1]; {
		case s.takesOver(owner), owner == markManager:
		case owner == "chant" || strings.HasPrefix(owner, stackManager):
			c.warn("This step takes objects over from " + owner + ". If that stack still declares them, remove them from its manifest.")
		case !slices.Contains(foreign, strconv.Quote(owner)):
			foreign = append(foreign, strconv.Quote(owner))
		}
	}
	if len(foreign) > 0 {
		return res, userError("%w; remove them from the manifest, or add %s to the step's \"takeOver\"\n%w", errConflict, strings.Join(foreign, ", "), err)
	}
	return c.run(ctx, objects, append(args, "--force-conflicts")...)
}
