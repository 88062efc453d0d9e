package git

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
)

// The types of a pack's entries; see gitformat-pack.
var packTypes = map[string]byte{"commit": 1, "tree": 2, "blob": 3, "tag": 4}

const refDelta = 7

// deltaFrom is the size in bytes from which a tree is sent as a change to its old version.
const deltaFrom = 4 << 10

// thinPack packs a tag whose commit the remote has, or what packer.additions lists.
func (p packer) thinPack(ctx context.Context, id, expected string) ([]byte, error) {
	top, err := p.objects.cat.info(ctx, id)
	if err != nil || top.oid != id {
		return nil, errors.Join(errNotOneCommit, err)
	}
	added := []addition{{id: id}}
	if top.kind != "tag" {
		added, err = p.additions(ctx, id, expected)
	}
	if err != nil {
		return nil, err
	}
	var entries bytes.Buffer
	packed := map[string]bool{}
	for _, a := range added {
		if packed[a.id] {
			continue
		}
		packed[a.id] = true
		if err := p.packEntry(ctx, &entries, a); err != nil {
			return nil, err
		}
	}
	pack := binary.BigEndian.AppendUint32([]byte("PACK\x00\x00\x00\x02"), uint32(len(packed))) //nolint:gosec // those of one commit
	pack = append(pack, entries.Bytes()...)
	sum := p.repo.hash.new()
	sum.Write(pack)
	return sum.Sum(pack), nil
}

func (p packer) packEntry(ctx context.Context, pack *bytes.Buffer, a addition) error {
	o, err := p.objects.objectOf(ctx, a.id, a.isTree)
	if err != nil {
		return err
	}
	if !a.isTree || a.old == "" || len(o.data) < deltaFrom {
		return writeEntry(pack, packTypes[o.kind], nil, o.data)
	}
	old, treeErr := p.objects.readTree(ctx, a.old)
	base, err := hex.DecodeString(a.old)
	if err := errors.Join(treeErr, err); err != nil {
		return err
	}
	return writeEntry(pack, refDelta, base, delta(old.raw, o.data))
}

func writeEntry(pack *bytes.Buffer, kind byte, base, data []byte) error {
	const more = 0x80
	size := uint64(len(data))
	head := []byte{kind<<4 | byte(size&0xf)}
	if size>>4 > 0 {
		head[0] |= more
		head = binary.AppendUvarint(head, size>>4)
	}
	pack.Write(append(head, base...))
	return compress(pack, zlib.BestSpeed, "", data)
}

// delta copies the start and the end that two versions share, and inserts what is between.
func delta(old, now []byte) []byte {
	shared := min(len(old), len(now))
	start, end := 0, 0
	for start < shared && old[start] == now[start] {
		start++
	}
	for end < shared-start && old[len(old)-1-end] == now[len(now)-1-end] {
		end++
	}
	d := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(len(old))), uint64(len(now)))
	d = appendCopy(d, 0, start)
	const mostInserted = 0x7f
	for part := range slices.Chunk(now[start:len(now)-end], mostInserted) {
		d = append(append(d, byte(len(part))), part...) //nolint:gosec // at most mostInserted
	}
	return appendCopy(d, len(old)-end, end)
}

//nolint:gosec // objects are far smaller than 4 GB
func appendCopy(d []byte, offset, size int) []byte {
	const mostCopied = 0xffff
	const copyOp = 0xbf // with four bytes of offset and two of size
	for ; size > 0; offset, size = offset+mostCopied, size-mostCopied {
		d = binary.LittleEndian.AppendUint32(append(d, copyOp), uint32(offset))
		d = binary.LittleEndian.AppendUint16(d, uint16(min(size, mostCopied)))
	}
	return d
}
