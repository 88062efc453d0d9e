// Package redacting removes values from the ledger's history, and reads the records of that.
package redacting

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// Input is one redaction.
type Input struct {
	Client      *repository.Client
	Declaration *project.Declaration
	Values      []string
	By, Reason  string
	At          time.Time
	DryRun      bool
	// Sign is nil for an unsigned record.
	Sign func(ctx context.Context, payload []byte, listed []string) (string, error)
}

// Result says where the values were. Without files and texts, nothing was changed.
type Result struct {
	Record Record
	// Texts counts the commit messages, authors and committers.
	Texts int
}

// Found reports whether the ledger had any of the values.
func (r Result) Found() bool { return len(r.Record.Files)+r.Texts > 0 }

// Run rewrites the ledger without the values, and records that. The caller then accepts the new ledger.
func Run(ctx context.Context, in Input) (Result, error) {
	snap, err := in.Client.Ledger.Snapshot(ctx)
	if err != nil || snap.Tip() == "" {
		return Result{}, err
	}
	earlier, invalid, err := Read(snap)
	if err != nil {
		return Result{}, err
	}
	r := Record{Version: 1, Number: len(earlier) + len(invalid) + 1, By: in.By, Reason: in.Reason, At: gate.Timestamp(in.At), Commit: in.Declaration.Commit}
	w := &rewriter{replacer: newReplacer(r.Number, in.Values), files: map[string]bool{}, plans: map[string]string{}, findings: map[string]string{}}
	if w.has(in.By + "\n" + in.Reason) {
		return Result{}, repository.Refusef("--reason or --approver contains a value, and both are stored; reword it")
	}
	id := in.Declaration.Identity
	w.earlier = slices.DeleteFunc(earlier, func(e Record) bool { return NeedsSignature(id) && !SignedByListed(ctx, in.Client, e, in.Declaration) })
	var result Result
	err = in.Client.Ledger.Redact(ctx, snap, w, func() (ledger.File, error) {
		r.Files, r.Plans, r.Findings = append([]string{}, slices.Sorted(maps.Keys(w.files))...), w.plans, w.findings
		if result = (Result{Record: r, Texts: w.texts}); in.DryRun || !result.Found() {
			return ledger.File{}, nil
		}
		return in.file(ctx, r)
	})
	if rejected, ok := git.Forbidden(err); ok {
		err = fmt.Errorf("%w; allow yourself to force-push %s, run the command again, and then restore the protection", rejected, ledger.Branch)
	}
	return result, err
}

// SignedByListed reports whether a record's key is listed for its author, now or in the earlier commit that it names.
func SignedByListed(ctx context.Context, client *repository.Client, r Record, current *project.Declaration) bool {
	if r.SignedFor(current.Identity) {
		return true
	}
	if !git.IsCommitID(r.Commit) {
		return false
	}
	// Only the first-parent line was ever in force. A merged branch may have listed any key.
	line, err := client.Clone.FirstParents(ctx, current.Commit, git.Walk{})
	if err != nil || repository.IndexOf(line, r.Commit) < 0 {
		return false
	}
	then, err := client.Declaration(ctx, r.Commit)
	return err == nil && r.SignedFor(then.Identity)
}

func (in Input) file(ctx context.Context, r Record) (_ ledger.File, err error) {
	id := in.Declaration.Identity
	if in.Sign != nil {
		r.Signature, err = in.Sign(ctx, r.payload(), keysOf(id, r.By))
		if err != nil {
			return ledger.File{}, err
		}
	}
	if NeedsSignature(id) && !r.SignedFor(id) {
		return ledger.File{}, repository.Refusef("this repository requires signed approvals, so a redaction needs --sign with a key that the signers file lists for %s", r.By)
	}
	data, err := json.MarshalIndent(r, "", "  ")
	return ledger.File{Path: pathOf(r.Number), Content: append(data, '\n')}, err
}

// rewriter implements git.Rewriter.
type rewriter struct {
	replacer *strings.Replacer
	earlier  []Record

	files    map[string]bool
	plans    map[string]string
	findings map[string]string
	texts    int
}

func (w *rewriter) has(text string) bool { return w.replacer.Replace(text) != text }

// Text replaces the values in a commit's own text.
func (w *rewriter) Text(text string) string {
	if w.has(text) {
		w.texts++
	}
	return w.replacer.Replace(text)
}

// File replaces the values in one version of a file.
func (w *rewriter) File(path string, old []byte) ([]byte, error) {
	if w.has(path) {
		return nil, repository.Refusef("a value is part of a file's name on the ledger, which decisions depend on; nothing was changed")
	}
	if !w.has(string(old)) && !bytes.Contains(old, []byte(`\`)) {
		return old, nil
	}
	isPlan := inDir(path, "_documents") || inDir(path, "_sources")
	inner, wrapped := ledger.Unwrap(old)
	data, err := replaceIn(inner, w.replacer, func(at place) error {
		if isPlan || isFree(path, at) {
			return nil
		}
		return repository.Refusef("a value is in %s, in the field %q, which decisions depend on; nothing was changed", path, strings.Join(at.keys, "."))
	})
	if errors.Is(err, errNotJSON) {
		data, err = []byte(w.replacer.Replace(string(inner))), nil
	}
	if err != nil || bytes.Equal(data, inner) {
		return old, err
	}
	w.files[path] = true
	if !isPlan && !wrapped {
		return data, nil
	}
	maps.Copy(w.findings, guards.ChangedFindings(inner, data))
	data = ledger.Wrap(data)
	delete(w.plans, path)
	if guards.IsIntact(path, old) || slices.ContainsFunc(w.earlier, func(r Record) bool { return r.Vouches(path, old) }) {
		w.plans[path] = hashOf(data)
	}
	return data, nil
}
