// Package proxy stands between Terraform and a provider. It answers schema requests from a file,
// and passes every other call to a process of the real provider.
//
// The proxy is this program, started through a link that has the provider's name.
//
// An answer has only the types in the root's state, and those whose name is a word in its configuration.
// A parser would miss the next kind of block, and Terraform is slow to validate a whole schema.
// TF_REATTACH_PROVIDERS is no alternative, because all aliases of a provider would share one process.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// DumpArg, followed by a provider's path, makes this program print that provider's encoded schema.
const DumpArg = "__provider-schema"

const (
	programPrefix = "terraform-provider-"
	// These are beside the link that starts the proxy.
	schemaFile   = "chant-schema"
	providerFile = "chant-provider"
)

// Main returns at once unless this process was started as a proxy, or to print a schema. Then it never returns.
//
//nolint:forbidigo // this is the main function of the proxy
func Main(args []string) {
	var err error
	switch {
	case len(args) == 3 && args[1] == DumpArg:
		err = dump(context.Background(), args[2], os.Stdout)
	case len(args) == 1 && strings.HasPrefix(filepath.Base(args[0]), programPrefix):
		program, notProxy := os.ReadFile(filepath.Join(filepath.Dir(args[0]), providerFile))
		if notProxy != nil {
			return
		}
		if os.Getenv("TG_CTX_HOOK_NAME") != "" { // a Terragrunt hook may need any type
			err = syscall.Exec(string(program), []string{string(program)}, os.Environ())
		} else {
			err = serve(context.Background(), string(program), filepath.Join(filepath.Dir(args[0]), schemaFile))
		}
	default:
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Self returns this program's path, unless an upgrade has replaced the file.
func Self() (string, error) {
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if running, noProc := os.Stat("/proc/self/exe"); err == nil && noProc == nil {
		if file, err := os.Stat(self); err != nil || !os.SameFile(running, file) {
			return "", errors.New("the chant program was replaced; restart it")
		}
	}
	return self, err
}

// Program returns the file of a package that Terraform would start for a provider such as "aws".
func Program(dir, name string) (string, error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if rest, ok := strings.CutPrefix(e.Name()+"_", programPrefix+name); ok && !e.IsDir() && strings.ContainsAny(rest[:1], "_.") {
			return filepath.Join(dir, e.Name()), nil
		}
	}
	return "", errors.Join(errors.New("the package has no program"), err)
}

// Proxy is a provider package that starts the proxy.
type Proxy struct {
	Self, Provider string // programs
	Schema         Schema
}

// Install replaces the package at dir. Crash reports quote the program's name, so that is kept.
func (p Proxy) Install(tree *os.Root, dir string) error {
	if err := errors.Join(tree.RemoveAll(dir), tree.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	return errors.Join(
		tree.WriteFile(filepath.Join(dir, schemaFile), p.Schema.Encode(), 0o644),
		tree.WriteFile(filepath.Join(dir, providerFile), []byte(p.Provider), 0o644),
		tree.Symlink(p.Self, filepath.Join(dir, filepath.Base(p.Provider))),
	)
}
