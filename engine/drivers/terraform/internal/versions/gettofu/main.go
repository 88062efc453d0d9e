// Command gettofu downloads and verifies an OpenTofu or Terraform release and prints its path.
// The image's build uses it, and the Makefile where no conda client is installed.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
)

//nolint:forbidigo // a program's entry point
func main() {
	var cfg versions.Config
	flag.StringVar(&cfg.DownloadDir, "dir", "", "directory to install into")
	flag.StringVar(&cfg.Mirror, "mirror", "", "URL of a mirror of the releases")
	version := flag.String("version", "", "version to install")
	planner := flag.String("planner", "tofu", "tofu or terraform")
	flag.Parse()
	binary, err := versions.New(cfg).Exact(context.Background(), *planner+" "+*version)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(binary.Path)
}
