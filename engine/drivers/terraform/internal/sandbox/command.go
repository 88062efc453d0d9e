package sandbox

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/proxy"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// Call is one run of the tool.
type Call struct {
	Args     []string
	Sink     engine.Sink // nil: nothing is shown
	Json     bool        // the output is a document: only certain secrets are masked
	Exact    bool        // the output is a state: it is stored again, so nothing is masked
	Reads    []string    // further readable paths
	Stdin    string      // a pipe that is held open and read from
	Detached bool
	Proxies  Proxies
	Env      []string // further variables
	// NoWorkspace leaves TF_WORKSPACE out.
	NoWorkspace bool
	// Hook names a hook, whose args start with its own program.
	Hook string
}

// Proxies replace providers for one command, by provider address.
type Proxies map[string]proxy.Proxy

// Command builds the walled command of a call.
func (r *Runner) Command(c Call) (exec.Cmd, error) {
	cmd := exec.Cmd{Args: append([]string{r.Binary}, r.withEarlyVariables(c.Args)...), Dir: r.Dir, Env: slices.Clone(r.Env.Pairs)}
	rel := r.Rel
	if r.Wrapper != nil {
		var err error
		rel, err = r.Wrapper.Wrap(c.Args, &cmd)
		if err != nil {
			return exec.Cmd{}, fmt.Errorf("preparing root %s: %w", r.Target.Root.Name, err)
		}
	}
	if c.Hook != "" {
		cmd.Args = c.Args
	}
	switch {
	case c.Exact:
	case c.Json:
		cmd.Scrub = secrets.ForDocuments(r.Target.Credentials)
	default:
		cmd.Scrub = r.Secrets.MaskedValues()
	}
	if c.Stdin != "" {
		// Opened for writing too, so that it never ends by itself.
		cmd.Args = append([]string{"/bin/sh", "-c", `pipe=$1; shift; exec "$@" <>"$pipe"`, "sh", c.Stdin}, cmd.Args...)
	}
	cmd.Env = append(cmd.Env, c.Env...)
	if c.NoWorkspace {
		cmd.Env = append(cmd.Env, "TF_WORKSPACE=")
	}
	cmd.OnLine = tfoutput.ShownLines(c.Sink)
	programs, err := r.InstallProxies(c.Proxies)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("linking the providers of root %s: %w", r.Target.Root.Name, err)
	}
	cfg := r.Config
	view := exec.View{
		ReadWrite: append(append(r.own(), r.Scratch), r.More...),
		ReadOnly:  slices.Concat([]string{r.Binary}, programs, c.Reads, r.Env.Readable),
		Shared:    cfg.Writable, SharedReadOnly: !r.WritesStates,
		Limits: cfg.Limits, Detached: c.Detached,
	}
	if r.Target.Base != "" {
		view.Base = exec.Mount{From: r.Target.Base, At: r.Target.Worktree}
	}
	view.ReadOnly = append(view.ReadOnly, cfg.ReadOnly...)
	for _, dir := range []string{cfg.CacheDir, cfg.Mirror} {
		if dir != "" {
			view.ReadOnly = append(view.ReadOnly, dir)
		}
	}
	r.showFixed(&cmd, &view, rel)
	cmd, err = r.Env.Files.Wrap(cmd, view)
	if err != nil {
		return exec.Cmd{}, fmt.Errorf("isolating root %s: %w", r.Target.Root.Name, err)
	}
	cmd.TempDirs = append(cmd.TempDirs, r.temp)
	return cmd, nil
}

// own are the directories of the worktree that its code may write to.
func (r *Runner) own() []string {
	if r.Target.Base == "" {
		return []string{r.Target.Worktree}
	}
	own := make([]string, 0, len(r.Target.Own))
	for _, dir := range r.Target.Own {
		own = append(own, filepath.Join(r.Target.Worktree, filepath.FromSlash(dir)))
	}
	return own
}

// Run runs the tool once in a slot of the pool. The exit code is the caller's
// to judge.
func (r *Runner) Run(ctx context.Context, c Call) (exec.Result, error) {
	cmd, err := r.Command(c)
	if err != nil {
		return exec.Result{}, err
	}
	var res exec.Result
	err = r.Config.Pool.Do(ctx, func() error {
		res, err = exec.Run(ctx, cmd)
		return err
	})
	if err != nil {
		return res, fmt.Errorf("%s of root %s: %w", r.name(c), r.Target.Root.Name, err)
	}
	return res, nil
}

// Succeed is run for a call that must exit with 0.
func (r *Runner) Succeed(ctx context.Context, c Call) (exec.Result, error) {
	res, err := r.Run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = r.Failure(c, res)
	}
	return res, err
}

// Document runs a call whose standard output is one JSON value.
func (r *Runner) Document(ctx context.Context, c Call) (digest.Value, error) {
	res, err := r.Succeed(ctx, c)
	if err != nil {
		return digest.Value{}, err
	}
	v, err := digest.Decode(res.Stdout)
	if err != nil {
		return digest.Value{}, engine.Tell(fmt.Errorf("reading %s of root %s: %w", r.name(c), r.Target.Root.Name, err))
	}
	return v, nil
}

func (r *Runner) name(c Call) string {
	if r.IsUnit() {
		return "terragrunt " + c.Args[0]
	}
	return cmp.Or(c.Hook, r.Planner+" "+c.Args[0])
}

func (r *Runner) LockTimeoutFlag() string { return "-lock-timeout=" + r.Config.LockTimeout.String() }
