// Command makedist is `make dist`. It builds an archive for each OS/ARCH argument.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/chant-bot/chant/app/internal/dev/dist"
)

//nolint:forbidigo // a program's entry point
func main() {
	release := dist.Release{Source: "."}
	flag.StringVar(&release.Version, "version", "", "version, such as v1.2.3 (default: from the git tag)")
	flag.StringVar(&release.Out, "out", "dist", "directory for the archives")
	flag.Parse()
	if err := run(context.Background(), release, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "makedist:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, release dist.Release, platforms []string) (err error) {
	if len(platforms) == 0 {
		return errors.New("name at least one platform, such as linux/amd64")
	}
	if release.Version == "" {
		if release.Version, err = dist.GitVersion(ctx, release.Source); err != nil {
			return err
		}
	}
	archives := make([]string, len(platforms))
	for i, platform := range platforms {
		goos, goarch, _ := strings.Cut(platform, "/")
		if goos == "" || goarch == "" {
			return fmt.Errorf("invalid platform %q; use OS/ARCH, such as linux/amd64", platform)
		}
		if archives[i], err = release.Build(ctx, dist.Platform{OS: goos, Arch: goarch}); err != nil {
			return err
		}
		fmt.Fprintln(os.Stderr, "wrote", archives[i])
	}
	_, err = release.WriteChecksums(archives)
	return err
}
