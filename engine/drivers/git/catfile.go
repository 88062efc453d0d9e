package git

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// maxObject bounds one object read into memory, in bytes.
const maxObject = 64 << 20

// UnfitError means that committed content cannot be used, for example because it is too large. Trying again does
// not help.
type UnfitError struct{ reason string }

func (e *UnfitError) Error() string { return e.reason }

// object is a git object. data is nil if only its ID and type were read.
type object struct {
	oid, kind string
	data      []byte
}

// catFile reads objects and refs through one long-running git cat-file, which starts on first use. A process for
// each object would be far slower.
type catFile struct {
	resident

	// Parsed objects by ID. They never change, and are freed when the process ends.
	commits map[string]Commit
	tags    map[string]TagRef
}

func newCatFile(repo *repository) *catFile {
	f := &catFile{commits: map[string]Commit{}, tags: map[string]TagRef{}}
	f.repo = repo
	f.args = []string{"cat-file", "--batch-command"}
	f.onEnd = func() { f.commits, f.tags = map[string]Commit{}, map[string]TagRef{} }
	return f
}

// contents reads an object. ErrUnknownRevision says that there is none.
func (f *catFile) contents(ctx context.Context, name string) (object, error) {
	return f.ask(ctx, "contents", name)
}

// info returns an object's ID and type, or ErrUnknownRevision.
func (f *catFile) info(ctx context.Context, name string) (object, error) {
	return f.ask(ctx, "info", name)
}

func (f *catFile) ask(ctx context.Context, verb, name string) (object, error) {
	if strings.ContainsAny(name, "\n\x00") || name == "" {
		return object{}, fmt.Errorf("%w: %q", ErrUnknownRevision, name)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	var o object
	err := f.request(ctx, func(v *conversation) (err error) {
		if err = v.send(verb + " " + name + "\n"); err == nil {
			o, err = v.answer(name, verb == "contents")
		}
		return err
	})
	if _, unfit := errors.AsType[*UnfitError](err); err != nil && !unfit && !errors.Is(err, ErrUnknownRevision) {
		err = fmt.Errorf("reading %s: %w", name, err)
	}
	return o, err
}

// stream gives exchange the process to itself. exchange must read every reply unless it fails. Other requests
// start a second process meanwhile.
func (f *catFile) stream(ctx context.Context, exchange func(*conversation) error) error {
	f.mu.Lock()
	err := f.request(ctx, func(v *conversation) error { // checks that the process still runs
		if err := v.send("info " + f.repo.hash.none() + "\n"); err != nil {
			return err
		}
		_, err := v.line()
		return err
	})
	v := f.live
	f.live = nil
	f.mu.Unlock()
	if err != nil || v == nil {
		if v != nil {
			v.close()
		}
		return cmp.Or(err, context.Cause(ctx))
	}
	stop := context.AfterFunc(ctx, v.close)
	err = exchange(v)
	f.mu.Lock()
	defer f.mu.Unlock()
	if !stop() || err != nil || f.live != nil {
		v.close()
		return err
	}
	f.live = v
	f.used()
	return nil
}

// header reads the first line of a reply of cat-file's batch protocol.
func (v *conversation) header(name string) (o object, size int64, err error) {
	line, err := v.line()
	if err != nil {
		return object{}, 0, err
	}
	if strings.HasSuffix(line, " missing") || strings.HasSuffix(line, " ambiguous") {
		return object{}, 0, fmt.Errorf("%w: %s", ErrUnknownRevision, name)
	}
	fields := strings.Fields(line)
	if len(fields) == 3 {
		size, err = strconv.ParseInt(fields[2], 10, 64)
	}
	if len(fields) != 3 || err != nil || size < 0 {
		return object{}, 0, &brokenError{fmt.Errorf("unexpected answer %q", line)}
	}
	return object{oid: fields[0], kind: fields[1]}, size, nil
}

// answer reads one whole reply.
func (v *conversation) answer(name string, withData bool) (object, error) {
	o, size, err := v.header(name)
	if err != nil || !withData {
		return o, err
	}
	if size > maxObject {
		if _, err := io.CopyN(io.Discard, v.in, size+1); err != nil {
			return object{}, &brokenError{err}
		}
		return object{}, &UnfitError{fmt.Sprintf("object %s is %d bytes, more than the limit of %d", o.oid, size, int64(maxObject))}
	}
	data := make([]byte, size+1) // a line end follows the content
	if _, err := io.ReadFull(v.in, data); err != nil {
		return object{}, &brokenError{err}
	}
	o.data = data[:size:size]
	return o, nil
}
