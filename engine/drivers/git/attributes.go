package git

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// convertingAttribute matches the attributes that can make a checkout differ from its blobs.
// "text=auto" and "eol=lf" cannot, so they cost no process.
var convertingAttribute = regexp.MustCompile(`eol=crlf|\sident\b|working-tree-encoding|filter=lfs`)

// ignoredAttributes is the size from which git ignores a file of attributes.
const ignoredAttributes = 100 << 20

func (x *export) hasConversions() (bool, error) {
	for _, e := range x.files {
		if path.Base(e.Path) != ".gitattributes" {
			continue
		}
		if info, err := x.root.Stat(e.Path); err == nil && info.Size() >= ignoredAttributes {
			continue
		}
		text, err := x.root.ReadFile(e.Path)
		if err != nil || convertingAttribute.Match(text) {
			return err == nil, err
		}
	}
	return false, nil
}

// convert applies .gitattributes to the written files. Git does the conversion in an empty
// repository that borrows the objects, where no filter or hook is configured.
func (x *export) convert(ctx context.Context, tree string) error {
	if has, err := x.hasConversions(); err != nil || !has {
		return err
	}
	gitDir, err := os.MkdirTemp("", "chant-index-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(gitDir) }()
	scratch := &runner{program: x.clone.cmd.program, dir: filepath.Join(x.root.Name(), x.prefix), env: ownedEnv(gitDir)}
	if err := scratch.initBare(ctx, gitDir, tree); err != nil {
		return err
	}
	scratch.env = append(scratch.env, "GIT_DIR="+gitDir, "GIT_WORK_TREE=.", "GIT_OBJECT_DIRECTORY="+x.clone.repo.objectDir, "GIT_ATTR_NOSYSTEM=1")
	if _, err := scratch.git(ctx, "read-tree", tree); err != nil {
		return err
	}
	converted, lfs, err := x.attributed(ctx, scratch)
	if err != nil {
		return err
	}
	if len(converted) > 0 {
		if _, err := scratch.withPaths(ctx, converted, "checkout-index", "--force", "-z", "--stdin"); err != nil {
			return err
		}
	}
	if err := x.replacePointers(ctx, lfs); err != nil {
		return err
	}
	return x.rewritten(append(converted, lfs...))
}

// attributed lists the files that git converts and those in LFS, relative to their repository.
func (x *export) attributed(ctx context.Context, scratch *runner) (converted, lfs []string, err error) {
	paths := make([]string, len(x.files))
	for i, e := range x.files {
		paths[i] = x.relative(e.Path)
	}
	out, err := scratch.withPaths(ctx, paths, "check-attr", "--cached", "--all", "-z", "--stdin")
	if err != nil {
		return nil, nil, err
	}
	for f := strings.Split(out, "\x00"); len(f) >= 3; f = f[3:] {
		switch file, name, value := f[0], f[1], f[2]; {
		case name == "filter" && value == "lfs":
			lfs = append(lfs, file)
		case name == "eol" && value == "crlf", name == "ident", name == "working-tree-encoding":
			converted = append(converted, file)
		}
	}
	return converted, lfs, nil
}

// withPaths runs a command that reads NUL-terminated paths from its input.
func (g *runner) withPaths(ctx context.Context, paths []string, args ...string) (string, error) {
	res, err := g.run(ctx, call{args: args, stdin: strings.NewReader(strings.Join(paths, "\x00") + "\x00")})
	if err != nil {
		return "", err
	}
	return string(res.Stdout), failure("git "+args[0], res)
}

// initBare creates a bare repository whose object format is that of the given object id.
func (g *runner) initBare(ctx context.Context, dir, oid string) error {
	format := "sha1"
	if len(oid) > 40 {
		format = "sha256"
	}
	if _, err := g.git(ctx, "init", "--bare", "--quiet", "--template=", "--object-format="+format, dir); err != nil {
		return fmt.Errorf("creating a repository: %w", err)
	}
	return nil
}
