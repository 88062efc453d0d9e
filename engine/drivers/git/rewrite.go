package git

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Rewriter changes the content of a history.
type Rewriter interface {
	// File returns the new content of one version of a file. Versions come oldest first.
	File(path string, data []byte) ([]byte, error)
	// Text returns the new form of a commit's message, author or committer.
	Text(text string) string
}

// Rewrite stores a changed copy of a branch's history, and returns its tip. The branch does not move.
func (c *Clone) Rewrite(ctx context.Context, ref string, r Rewriter) (string, error) {
	const scratch = "refs/chant/rewrite"
	exported, err := c.cmd.pipe(ctx, nil, "fast-export", "--no-data", "--reencode=yes", "--refspec="+ref+":"+scratch, ref, "--")
	if err != nil {
		return "", err
	}
	var stream bytes.Buffer
	for rest := string(exported); rest != ""; {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		switch verb, argument, _ := strings.Cut(line, " "); verb {
		case "data":
			size, err := strconv.Atoi(argument)
			if err != nil || size > len(rest) {
				return "", errors.New("unexpected output from git fast-export")
			}
			message := r.Text(rest[:size])
			line, rest = fmt.Sprintf("data %d\n%s", len(message), message), rest[size:]
		case "author", "committer":
			end := strings.LastIndexByte(argument, '>') + 1
			line = verb + " " + r.Text(argument[:end]) + argument[end:]
		case "M":
			if line, err = c.objects.rewriteFile(ctx, line, r); err != nil {
				return "", err
			}
		}
		stream.WriteString(line + "\n")
	}
	if _, err := c.cmd.pipe(ctx, stream.Bytes(), "fast-import", "--quiet", "--force"); err != nil {
		return "", err
	}
	tip, err := c.Ref(ctx, scratch)
	if err != nil {
		return "", err
	}
	return tip, c.MoveRefs(ctx, Move{Ref: scratch, Old: tip})
}

// rewriteFile rewrites the file in a fast-export line "M MODE ID PATH", and returns the line with the new blob's ID.
func (s *objectStore) rewriteFile(ctx context.Context, line string, r Rewriter) (string, error) {
	fields := strings.SplitN(line, " ", 4)
	if len(fields) < 4 || fields[1] == modeGitlink {
		return line, nil
	}
	path := fields[3]
	if unquoted, err := strconv.Unquote(path); err == nil {
		path = unquoted
	}
	old, err := s.readBlob(ctx, fields[2])
	if err != nil {
		return "", err
	}
	data, err := r.File(path, old)
	if err == nil && !bytes.Equal(data, old) {
		fields[2], err = s.writeObject("blob", data)
	}
	return strings.Join(fields, " "), err
}

// pipe is like runner.git, for a command with an input or a large output.
func (g *runner) pipe(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	res, err := g.run(ctx, call{args: args, stdin: bytes.NewReader(input), large: true})
	if err != nil {
		return nil, err
	}
	return res.Stdout, failure("git "+args[0], res)
}

// Versions returns the ID of each content that some files have had in a history.
func (c *Clone) Versions(ctx context.Context, tip string, paths []string) (map[string][]string, error) {
	out, err := c.cmd.pipe(ctx, []byte(tip+"\n--\n"+strings.Join(paths, "\n")+"\n"),
		"log", "--stdin", "--full-history", "-m", "--root", "--raw", "-z", "--no-abbrev", "--no-renames", "--no-show-signature", "--format=")
	versions := map[string][]string{}
	for f := strings.Split(string(out), "\x00"); len(f) >= 2; f = f[2:] {
		if change := strings.Fields(f[0]); len(change) == 5 && change[3] != c.repo.hash.none() {
			versions[f[1]] = append(versions[f[1]], change[3])
		}
	}
	return versions, err
}

// Former returns the commits that refs point to now, and those in their reflogs.
func (c *Clone) Former(ctx context.Context, refs ...string) (commits []string, _ error) {
	for _, ref := range refs {
		now, err := c.Ref(ctx, ref)
		if err != nil {
			return nil, err
		}
		if now == "" {
			continue
		}
		logged, err := c.cmd.pipe(ctx, nil, "rev-list", "--walk-reflogs", ref, "--")
		if err != nil {
			return nil, err
		}
		commits = append(append(commits, now), strings.Fields(string(logged))...)
	}
	slices.Sort(commits)
	return slices.Compact(commits), nil
}

// Purge deletes the objects of former commits that tip lacks, and the reflogs of refs. It returns the
// refs that keep some of them. Other loose objects stay, because running plans use unreferenced ones.
func (c *Clone) Purge(ctx context.Context, former []string, tip string, refs ...string) (holders []string, _ error) {
	dropped := []byte(strings.Join(append(slices.Clip(former), "^"+tip), "\n") + "\n")
	objects, objectsErr := c.cmd.pipe(ctx, dropped, "rev-list", "--stdin", "--objects", "--no-object-names")
	commits, err := c.cmd.pipe(ctx, dropped, "rev-list", "--stdin", "--topo-order")
	if err := errors.Join(objectsErr, err); err != nil || len(commits) == 0 {
		return nil, err
	}
	list := strings.Fields(string(commits))
	held, err := c.cmd.git(ctx, "for-each-ref", "--format=%(refname)", "--contains="+list[len(list)-1])
	if err != nil {
		return nil, err
	}
	for _, ref := range refs {
		if _, err := c.cmd.git(ctx, "reflog", "exists", ref); err != nil {
			continue
		}
		if _, err := c.cmd.git(ctx, "reflog", "expire", "--expire=all", ref); err != nil {
			return nil, err
		}
	}
	defer c.Close() // git cat-file has the old packs open
	if _, err := c.cmd.git(ctx, "repack", "-a", "-d", "-l", "-q"); err != nil {
		return nil, err
	}
	for id := range strings.FieldsSeq(string(objects)) { // whatever is still reachable is packed now
		if err := os.Remove(filepath.Join(c.repo.objectDir, id[:2], id[2:])); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	info := filepath.Join(c.repo.objectDir, "info") // a graph that names deleted commits is corrupt
	return strings.Fields(string(held)), errors.Join(os.RemoveAll(filepath.Join(info, "commit-graph")), os.RemoveAll(filepath.Join(info, "commit-graphs")))
}
