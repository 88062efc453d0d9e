package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const awsRoot = `terraform {
  backend "local" {}
  required_providers {
    aws = { source = %q }
  }
}

resource "aws_ssm_parameter" "this" {
  name           = "/bench/%s"
  type           = "String"
  insecure_value = %q
}
`

// aws measures roots that use the real AWS provider against moto.
func aws(roots int) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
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
		w, err := newWorld(ctx, b, settings{
			roots: roots, terraform: b.terraform, credentials: append(moto.Env(), "SSL_CERT_FILE="+reg.caFile),
			code: func(root, value string) map[string]string {
				return map[string]string{"main.tf": fmt.Sprintf(awsRoot, reg.source, root, value), ".terraform.lock.hcl": reg.lockFile}
			},
		})
		if err != nil {
			return err
		}
		defer w.close()
		byHand, err := w.newRaw(b, roots)
		if err != nil {
			return err
		}
		config, err := mirrorConfig(dir, reg, binary)
		if err != nil {
			return err
		}
		// Another region keeps the two sides' parameters apart.
		byHand.env = append(moto.Env(), "AWS_REGION=us-east-2", "TF_CLI_CONFIG_FILE="+config)
		if err := b.compareAWS(ctx, w, byHand); err != nil {
			return err
		}
		b.atMost("downloads per provider version", []float64{float64(reg.downloads.Load())}, 1, "")
		return nil
	}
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

func (b *bench) compareAWS(ctx context.Context, w *world, byHand *raw) error {
	n := 0
	seconds := func(measure func(context.Context, string) (time.Duration, error)) sample {
		return func() (float64, error) {
			n++
			took, err := measure(ctx, fmt.Sprintf("value-%d", n))
			return took.Seconds(), err
		}
	}
	// The first pair fills the caches and creates the resources.
	applied, err := inTurn(1+b.of(3, 1), seconds(w.timeGreen), seconds(byHand.apply))
	if err != nil {
		return err
	}
	noted, err := inTurn(b.of(3, 1), seconds(func(ctx context.Context, value string) (time.Duration, error) {
		took, _, err := w.timeNote(ctx, value, w.roots)
		return took, err
	}), seconds(byHand.plan))
	if err != nil {
		return err
	}
	b.atMost("delivery to note, of the raw commands", over(noted[0], noted[1]), 0.70, ratio)
	b.note("delivery to note", noted[0], " s")
	b.note("raw init, plan, show", noted[1], " s")
	b.atMost("green commit to applied, of the raw commands", over(applied[0], applied[1])[1:], 1.0, ratio)
	b.note("green commit to applied", applied[0][1:], " s")
	b.note("raw init, plan, show, apply", applied[1][1:], " s")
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
