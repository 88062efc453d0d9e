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

// Call describes one command.
type Call struct {
	Args []string
	// Sink gets the output line by line. It may be nil.
	Sink engine.Sink
	// JSON says that the output is a plan, in which only long credentials are masked.
	JSON bool
	// Unmasked leaves the output as it is, for a state that is stored again or text that is masked later.
	Unmasked bool
	// Reads has other paths that the command may read.
	Reads []string
	// Stdin is the path of a named pipe to read from. It never reaches its end.
	Stdin    string
	Detached bool
	Proxies  Proxies
	// Env has more variables.
	Env []string
	// NoWorkspace leaves TF_WORKSPACE out.
	NoWorkspace bool
	// Hook is the name of a hook. Args then starts with the hook's own program.
	Hook string
}

// Proxies has the proxies that replace providers for one command, by provider address.
type Proxies map[string]proxy.Proxy

// BuildCommand returns the sandboxed command for a call. It does not start it.
func (r *Runner) BuildCommand(c Call) (exec.Cmd, error) {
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
	case c.Unmasked:
	case c.JSON:
		cmd.Scrub = secrets.ForDocuments(r.Target.Credentials)
	default:
		cmd.Scrub = r.Secrets.MaskedValues()
	}
	if c.Stdin != "" {
		// The pipe is opened for writing too, so that the command never reads EOF.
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
		ReadWrite: append(append(r.writableDirs(), r.Scratch), r.ExtraWritable...),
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

// writableDirs returns the directories of the worktree that the root's code may write to.
func (r *Runner) writableDirs() []string {
	if r.Target.Base == "" {
		return []string{r.Target.Worktree}
	}
	own := make([]string, 0, len(r.Target.Own))
	for _, dir := range r.Target.Own {
		own = append(own, filepath.Join(r.Target.Worktree, filepath.FromSlash(dir)))
	}
	return own
}

// Run waits for a slot of the pool and runs a command. A non-zero exit code is not an error.
func (r *Runner) Run(ctx context.Context, c Call) (exec.Result, error) {
	cmd, err := r.BuildCommand(c)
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

// Succeed is Run for a command that must exit with 0.
func (r *Runner) Succeed(ctx context.Context, c Call) (exec.Result, error) {
	res, err := r.Run(ctx, c)
	if err == nil && res.ExitCode != 0 {
		err = r.Failure(c, res)
	}
	return res, err
}

// Document runs a command and parses its standard output as JSON.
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

// LockTimeoutFlag returns the flag that limits the wait for the state lock.
func (r *Runner) LockTimeoutFlag() string { return "-lock-timeout=" + r.Config.LockTimeout.String() }
