package tfscan

import (
	"encoding/binary"
	"encoding/json"
	"slices"
)

// entry is a cached scan, with the reads of the checkout that it depends on.
type entry struct {
	reads       []read
	fingerprint string
	root        *Root
}

func (e *entry) encode() []byte {
	c := &codec{}
	c.entry(e)
	return c.data
}

// decode returns an entry whose reads are valid until the next call.
func (t *Tree) decode(data []byte) entry {
	e := entry{reads: t.room.reads[:0], root: &Root{Inputs: &Inputs{tree: t}}}
	(&codec{decoding: true, rest: string(data)}).entry(&e)
	t.room.reads = e.reads
	return e
}

// appendText and cutText encode and decode bytes as codec.text does a string. cutText does not copy them, and treats
// damaged data as the end of the input.
func appendText(data, text []byte) []byte {
	return append(binary.AppendVarint(data, int64(len(text))), text...)
}

func cutText(data []byte) (text, rest []byte) {
	n, size := binary.Varint(data)
	if size <= 0 || n < 0 || n > int64(len(data)-size) {
		return nil, nil
	}
	return data[size:][:n], data[size:][n:]
}

// codec encodes or decodes the fields that it is given. JSON would cost much of what a scan does.
type codec struct {
	decoding bool
	rest     string // to decode
	data     []byte // encoded
}

func (c *codec) entry(e *entry) {
	r, in := e.root, e.root.Inputs
	codeList(c, &e.reads, func(r *read) {
		r.kind = readKind(c.number(int(r.kind))) //nolint:gosec // it was a readKind
		c.text(&r.name)
	})
	c.text(&e.fingerprint, &r.BackendFile, &r.OverLimit, &r.Unparsed, &r.backendTarget, &in.rootDir)
	c.flag(&r.Empty, &r.UsesGit, &r.UsesName, &r.SelectsWorkspace, &r.computedState, &in.runsPrograms, &in.ownVarFiles)
	c.location(&r.State)
	for _, list := range []*[]string{&r.Outputs, &r.Sensitive, &r.Uses, &in.globs, &in.inertIn} {
		codeList(c, list, func(s *string) { c.text(s) })
	}
	c.set(&in.files)
	c.set(&in.outside)
	codeMap(c, &in.paths, func(r reach) reach { return reach(c.number(int(r))) })
	codeMap(c, &in.scripts, func(s string) string { c.text(&s); return s })
	codeList(c, &r.RemoteStates, func(p **RemoteState) {
		if c.decoding {
			*p = &RemoteState{}
		}
		s := *p
		c.text(&s.Address)
		c.flag(&s.all)
		c.set(&s.outputs)
		codeList(c, &s.Locations, c.location)
	})
	var unit string
	if r.Unit != nil {
		data, _ := json.Marshal(r.Unit) //nolint:errchkjson,musttag // cachedScan compares the result
		unit = string(data)
	}
	if c.text(&unit); c.decoding && unit != "" {
		_ = json.Unmarshal([]byte(unit), &r.Unit) //nolint:musttag // this build wrote it
	}
}

func (c *codec) location(l *Location) { c.text(&l.backend, &l.store, &l.key) }

func (c *codec) set(m *map[string]bool) { codeMap(c, m, func(bool) bool { return true }) }

// number encodes n and returns it or, when decoding, returns the next number. Damaged data counts as the end of the
// input.
func (c *codec) number(n int) int {
	if !c.decoding {
		c.data = binary.AppendVarint(c.data, int64(n))
		return n
	}
	if c.rest != "" && c.rest[0]&0x81 == 0 { // nearly all numbers have one byte
		n = int(c.rest[0] >> 1)
		c.rest = c.rest[1:]
		return n
	}
	v, size := binary.Varint([]byte(c.rest[:min(len(c.rest), binary.MaxVarintLen32)]))
	if size <= 0 || v < 0 || v > MaxCacheSize {
		v, size = 0, len(c.rest)
	}
	c.rest = c.rest[size:]
	return int(v)
}

func (c *codec) text(all ...*string) {
	for _, s := range all {
		if n := c.number(len(*s)); c.decoding {
			n = min(n, len(c.rest))
			*s, c.rest = c.rest[:n], c.rest[n:]
		} else {
			c.data = append(c.data, *s...)
		}
	}
}

func (c *codec) flag(all ...*bool) {
	for _, b := range all {
		n := 0
		if *b {
			n = 1
		}
		*b = c.number(n) == 1
	}
}

func codeList[T string | read | Location | *RemoteState](c *codec, list *[]T, item func(*T)) {
	if n := c.number(len(*list)); c.decoding && n > 0 {
		*list = slices.Grow(*list, n)[:n]
	}
	for i := range *list {
		item(&(*list)[i])
	}
}

func codeMap[V bool | string | reach](c *codec, m *map[string]V, item func(V) V) {
	n := c.number(len(*m))
	if !c.decoding {
		for key, v := range *m {
			c.text(&key)
			item(v)
		}
		return
	}
	*m = make(map[string]V, n)
	for range n {
		var key string
		var zero V
		c.text(&key)
		(*m)[key] = item(zero)
	}
}
