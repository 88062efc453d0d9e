package terraform

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/project"
)

// jsonModuleCalls finds local module calls in JSON configuration.
var jsonModuleCalls = scan{isJSONConfig, regexp.MustCompile(`"source"\s*:\s*"(\.{1,2}(?:/[^"]*)?)"`)}

// references matches a "../" path, as in file("../policy.json") or ". ../../lib/common.sh". The second group is
// the next character, if that does not end a path.
var references = regexp.MustCompile(`((?:\.\./)+[\w.@+/-]*)([^\s"'();,<>|&\]}]?)`)

// escapes are ways to write the characters of a "../" in configuration.
var escapes = strings.NewReplacer(
	`\u002e`, ".", `\u002E`, ".", `\U0000002e`, ".", `\U0000002E`, ".", `\u002f`, "/", `\u002F`, "/", `\U0000002f`, "/", `\U0000002F`, "/", `\/`, "/",
)

func isJSONConfig(name string) bool {
	return strings.HasSuffix(name, ".tf.json") || strings.HasSuffix(name, ".tofu.json")
}

// SourcePaths returns the sorted paths, relative to the checkout, whose content makes up a root's source hash.
// It starts with the root, its local modules, its variable files and its lock file. It then follows symbolic
// links and every "../" path in those files or in given, the values of its variables. A surplus path only costs
// an approval, while a missing one could hide a change. It cannot find a path that the code computes.
//
// These are the paths of source hash version 1. Stored approvals depend on them, so they must not change.
func SourcePaths(projectDir string, root project.Root, checkout fs.FS, given ...string) ([]string, error) {
	start := path.Join(projectDir, root.Dir)
	dirs, err := moduleDirs(checkout, start, moduleCalls, jsonModuleCalls)
	if err != nil {
		return nil, fmt.Errorf("reading the modules of root %s: %w", root.Name, err)
	}
	s := sources{checkout: checkout, start: start, kept: map[string]bool{}, read: map[string]bool{}, mentioned: map[string]bool{}}
	s.queue = append(append(dirs, varFiles(projectDir, root)...), path.Join(start, layout.LockFileName))
	for _, text := range given {
		s.mentions(start, path.Join(start, "given"), text)
	}
	for len(s.queue) > 0 {
		p := s.queue[0]
		s.queue = s.queue[1:]
		if s.kept[p] || !safefile.Exists(checkout, p) {
			continue
		}
		s.kept[p] = true
		if err := s.follow(p); err != nil {
			return nil, fmt.Errorf("reading root %s: %w", root.Name, err)
		}
	}
	return slices.Sorted(maps.Keys(s.kept)), nil
}

// sources is the state of the search in SourcePaths.
type sources struct {
	checkout fs.FS
	// start is the root's directory, in which Terraform and its scripts run.
	start string
	// queue has the paths that were found but not yet read.
	queue     []string
	kept      map[string]bool
	read      map[string]bool // files
	mentioned map[string]bool
}

// follow queues the paths that the files at or below p refer to.
func (s *sources) follow(p string) error {
	return fs.WalkDir(s.checkout, p, func(at string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (e.Name() == layout.DataDir || e.Name() == ".git"):
			return fs.SkipDir
		case e.Type()&fs.ModeSymlink != 0:
			target, err := fs.ReadLink(s.checkout, at)
			s.queue = append(s.queue, path.Join(path.Dir(at), target))
			return err
		case !e.Type().IsRegular() || s.read[at]:
			return nil
		}
		s.read[at] = true
		return s.search(p, at)
	})
}

// search reads a file in pieces, because it can have any size. If the file was referred to by name, as a script
// is, it also queues the files in its directory that it names.
func (s *sources) search(p, at string) error {
	var siblings []fs.DirEntry
	f, err := s.checkout.Open(at)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if at == p {
		siblings, err = fs.ReadDir(s.checkout, path.Dir(at))
	}
	named := map[string]bool{}
	pieces := bufio.NewScanner(f)
	pieces.Buffer(nil, maxPiece)
	pieces.Split(splitPiece)
	for pieces.Scan() {
		text := pieces.Text()
		s.mentions(p, at, text)
		for _, e := range siblings {
			if !e.IsDir() && strings.Contains(text, e.Name()) {
				named[path.Join(path.Dir(at), e.Name())] = true
			}
		}
	}
	s.queue = append(s.queue, slices.Sorted(maps.Keys(named))...)
	return errors.Join(err, pieces.Err())
}

const maxPiece = 1 << 20

// splitPiece cuts after a line, or else after a character that ends a path.
func splitPiece(data []byte, atEOF bool) (advance int, piece []byte, _ error) {
	needsMore := !atEOF && len(data) < maxPiece
	if len(data) == 0 || needsMore {
		return 0, nil, nil
	}
	end := len(data)
	if !atEOF {
		end = cmp.Or(bytes.LastIndexByte(data, '\n')+1, bytes.LastIndexAny(data, " \t\"'();,<>|&]}")+1, end)
	}
	return end, data[:end], nil
}

// mentions queues the "../" paths in the text of a file below p. Each may be relative to the file, to its module
// or to the root.
func (s *sources) mentions(p, at, text string) {
	config := isConfig(at) || isJSONConfig(at)
	if config {
		text = escapes.Replace(text)
	}
	for _, m := range references.FindAllStringSubmatch(text, -1) {
		var found, above []string
		for _, from := range []string{path.Dir(at), p, s.start} {
			candidate := path.Join(from, m[1])
			if safefile.Exists(s.checkout, candidate) {
				found = append(found, candidate)
			}
			above = append(above, path.Dir(candidate))
		}
		// A path that continues with an expression may be any file of its directory.
		if len(found) == 0 && (config || m[2] != "") {
			found = above
		}
		for _, name := range found {
			if !s.mentioned[name] {
				s.mentioned[name] = true
				s.queue = append(s.queue, name)
			}
		}
	}
}
