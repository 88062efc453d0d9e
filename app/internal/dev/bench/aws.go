package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// awsLoad is a workload of roots that use the real AWS provider against moto.
type awsLoad struct {
	roots  int
	more   string // configuration besides one parameter
	noLock bool
	// Limits. With 0 the figure is not measured.
	note, applied, memory, cold float64
}

func (load awsLoad) measure(ctx context.Context, b *bench) error {
	binary, noProvider := awsProvider()
	program, noMoto := testenv.Find("moto_server")
	dir, err := b.tempDir("aws")
	if err := errors.Join(noProvider, noMoto, err); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	moto, err := testenv.RunMoto(ctx, program)
	if err != nil {
		return err
	}
	defer moto.Stop()
	reg, err := newRegistry(dir, binary)
	if err != nil {
		return err
	}
	defer reg.Close()
	s := settings{roots: load.roots, terraform: b.terraform, credentials: append(moto.Env(), "SSL_CERT_FILE="+reg.caFile)}
	s.code = func(root, value string) map[string]string {
		files := map[string]string{"main.tf": fmt.Sprintf(awsRoot, reg.source, root, value) + load.more}
		if !load.noLock {
			files[".terraform.lock.hcl"] = reg.lockFile
		}
		return files
	}
	w, err := newWorld(ctx, b, s)
	if err != nil {
		return err
	}
	defer w.close()
	byHand, err := w.newRaw(b, load.roots)
	if err != nil {
		return err
	}
	config, err := mirrorConfig(dir, reg, binary)
	if err != nil {
		return err
	}
	// Another region keeps the two sides' resources apart.
	byHand.env = append(moto.Env(), "AWS_REGION=us-east-2", "TF_CLI_CONFIG_FILE="+config)
	if err := load.compare(ctx, b, w, byHand); err != nil {
		return err
	}
	if !load.noLock {
		b.atMost("downloads per provider version", []float64{float64(reg.downloads.Load())}, 1, "")
	}
	if load.cold == 0 {
		return nil
	}
	return load.compareCold(ctx, b, w, s)
}

func awsProvider() (string, error) {
	mirror, err := testenv.FindProviders()
	if err != nil {
		return "", err
	}
	found, _ := filepath.Glob(filepath.Join(mirror, "*", "hashicorp", "aws", "*", platform, "terraform-provider-aws*"))
	if len(found) == 0 {
		return "", fmt.Errorf("%s has no AWS provider; remove it and run make tools", mirror)
	}
	return found[0], nil
}

// mirrorConfig gives the raw commands the provider already unpacked, so that init only links it.
func mirrorConfig(dir string, reg *registry, binary string) (string, error) {
	mirror, config := filepath.Join(dir, "mirror"), filepath.Join(dir, "terraformrc")
	version := filepath.Join(mirror, reg.source, reg.version)
	return config, errors.Join(os.MkdirAll(version, 0o700), os.Symlink(filepath.Dir(binary), filepath.Join(version, platform)),
		os.WriteFile(config, fmt.Appendf(nil, "provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", mirror), 0o600))
}

// seconds times a change to a new value.
func seconds(ctx context.Context, measure func(context.Context, string) (time.Duration, error)) sample {
	return func() (float64, error) {
		took, err := measure(ctx, "value-"+rand.Text())
		return took.Seconds(), err
	}
}

func (w *world) timeWholeNote(ctx context.Context, value string) (time.Duration, error) {
	took, _, err := w.timeNote(ctx, value, w.roots)
	return took, err
}

func (load awsLoad) compare(ctx context.Context, b *bench, w *world, byHand *raw) error {
	apply, rawApply := seconds(ctx, w.timeGreen), seconds(ctx, byHand.apply)
	plan, rawPlan := seconds(ctx, w.timeWholeNote), seconds(ctx, byHand.plan)
	if _, err := inTurn(1, apply, rawApply); err != nil { // fills the caches and creates the resources
		return err
	}
	return errors.Join(
		b.against("green commit to applied", "the raw commands", " s", load.applied, apply, rawApply),
		b.against("delivery to note", "the raw commands", " s", load.note, plan, rawPlan),
		b.against("peak memory of a plan", "the raw commands", " MB", load.memory, peakMemory(w.server.pid(), plan), peakMemory("self", rawPlan)),
	)
}

// compareCold leaves the download out, which both sides need and which would hide a difference.
func (load awsLoad) compareCold(ctx context.Context, b *bench, w *world, s settings) error {
	s.noSchemaCache = true
	direct, err := newWorld(ctx, b, s)
	if err != nil {
		return err
	}
	defer direct.close()
	if _, err := direct.timeWholeNote(ctx, "download"); err != nil {
		return err
	}
	return b.against("first plan", "a plan without the proxy", " s", load.cold, func() (float64, error) {
		caches, _ := filepath.Glob(filepath.Join(w.server.stateDir(), "providers", "*", "*-plan", "schemas-*"))
		if len(caches) != 1 || os.RemoveAll(caches[0]) != nil {
			return 0, fmt.Errorf("cannot empty the schema cache %q", caches)
		}
		return seconds(ctx, w.timeWholeNote)()
	}, seconds(ctx, direct.timeWholeNote))
}

func (b *bench) against(figure, baseline, unit string, limit float64, ours, theirs sample) error {
	if limit == 0 {
		return nil
	}
	taken, err := inTurn(b.of(3, 1), ours, theirs)
	if err != nil {
		return err
	}
	b.atMost(figure+", of "+baseline, over(taken[0], taken[1]), limit, ratio)
	b.note(figure, taken[0], unit)
	b.note(baseline, taken[1], unit)
	return nil
}

// timeGreen times an approved and recorded merge from its passing check to applied.
func (w *world) timeGreen(ctx context.Context, value string) (time.Duration, error) {
	pr, err := w.approved(ctx, value, w.roots)
	if err != nil {
		return 0, err
	}
	merge, err := pr.Merge("merge", w.alice)
	if err == nil {
		err = w.quiet(ctx)
	}
	if err != nil {
		return 0, err
	}
	w.post.hold(all)
	return w.timeCheck(ctx, pr, merge)
}
