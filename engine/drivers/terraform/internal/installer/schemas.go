package installer

import (
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/proxy"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

const schemaTimeout = 2 * time.Minute

// proxyFor returns a proxy with the whole schema of a verified package.
func (in *Installer) proxyFor(ctx context.Context, pkg providers.Package) (p proxy.Proxy, err error) {
	p.Self, err = proxy.Self()
	if err != nil {
		return p, err
	}
	if in.tf.Config.Wall.Name() == exec.WallUser && !anyoneCanRun(p.Self) {
		return p, errors.New("other users cannot run the chant program; install it in a directory such as /usr/local/bin")
	}
	p.Provider, err = proxy.Program(pkg.Dir, path.Base(pkg.Address))
	if err != nil {
		return p, err
	}
	file := in.Cache.SchemaFile(pkg)
	p.Schema, err = readSchema(file)
	if err == nil {
		return p, nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return p, err
	}
	l, err := exec.LockFile(ctx, file+".lock")
	if err != nil {
		return p, err
	}
	defer l.Unlock()
	p.Schema, err = readSchema(file)
	if err == nil { // another root stored it meanwhile
		return p, nil
	}
	p.Schema, err = in.askForSchema(ctx, p)
	if err != nil {
		return p, err
	}
	return p, safefile.WriteDurably(file, p.Schema.Encode())
}

func anyoneCanRun(program string) bool {
	for need := os.FileMode(0o005); program != "/"; program, need = filepath.Dir(program), 0o001 {
		if info, err := os.Stat(program); err != nil || info.Mode()&need != need {
			return false
		}
	}
	return true
}

func readSchema(file string) (proxy.Schema, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return proxy.Schema{}, err
	}
	return proxy.Decode(data)
}

// askForSchema starts a provider in a sandbox that has no checkout and no credentials.
func (in *Installer) askForSchema(ctx context.Context, p proxy.Proxy) (proxy.Schema, error) {
	dir, err := os.MkdirTemp(in.tf.Config.TempDir, "chant-")
	if err != nil {
		return proxy.Schema{}, err
	}
	defer os.RemoveAll(dir)
	cmd, err := in.tf.Config.Wall.Wrap(
		exec.Cmd{Args: []string{p.Self, proxy.DumpArg, p.Provider}, Dir: dir, Env: exec.BaseEnv(dir, dir, sandbox.GcSettings...)},
		exec.View{ReadWrite: []string{dir}, ReadOnly: []string{p.Self, filepath.Dir(p.Provider)}, Limits: in.tf.Config.Limits})
	if err != nil {
		return proxy.Schema{}, err
	}
	var res exec.Result
	err = in.tf.Config.Pool.Do(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
		defer cancel()
		if res, err = exec.Run(ctx, cmd); err != nil {
			return err
		}
		return res.Err("reading its schema")
	})
	if err != nil {
		return proxy.Schema{}, err
	}
	return proxy.Decode(res.Stdout)
}

// SchemasFor returns the providers' schemas if they are needed to compare a plan with the approved one. It only
// logs a failure, because without schemas the comparison is stricter.
func (in *Installer) SchemasFor(ctx context.Context, plan digest.Value, through sandbox.Proxies, sink engine.Sink) digest.Value {
	if !plans.NeedsSchemas(plan) {
		return digest.Value{}
	}
	schemas, err := in.ReadSchemas(ctx, through)
	if err != nil {
		in.tf.Secrets.Log(sink, "chant: the providers' schemas could not be read, so every old value of a replacement must match the approved one: "+tfoutput.OneLine(err.Error()))
	}
	return schemas
}

// ReadSchemas returns the output of terraform providers schema.
func (in *Installer) ReadSchemas(ctx context.Context, through sandbox.Proxies) (digest.Value, error) {
	return in.tf.Document(ctx, sandbox.Call{Args: []string{"providers", "schema", "-json"}, Unmasked: true, Proxies: through})
}
