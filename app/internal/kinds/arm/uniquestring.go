package arm

import (
	"encoding/base32"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
)

// uniqueString is Azure's hash: a 64-bit MurmurHash3 in two 32-bit lanes, in base 32.
func uniqueString(text string) string {
	const c1, c2 = 0x239b961b, 0xab0e9789
	var h1, h2 uint32
	for chunk := range slices.Chunk([]byte(text), 8) {
		var block [8]byte
		full := copy(block[:], chunk) == len(block)
		if h1 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(block[:])*c1, 15) * c2; full {
			h1 = (bits.RotateLeft32(h1, 19)+h2)*5 + 0x561ccd1b
		}
		if h2 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(block[4:])*c2, 17) * c1; full {
			h2 = (bits.RotateLeft32(h2, 13)+h1)*5 + 0x0bcaa747
		}
	}
	mix := func(h uint32) uint32 {
		h = (h ^ h>>16) * 0x85ebca6b
		h = (h ^ h>>13) * 0xc2b2ae35
		return h ^ h>>16
	}
	size := uint32(len(text)) //nolint:gosec // at most maxBytes
	h1, h2 = h1^size, h2^size
	h1, h2 = mix(h1+h2), mix(h1+2*h2)
	sum := binary.BigEndian.AppendUint64(nil, uint64(h1+2*h2)<<32|uint64(h1+h2))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum)[:13])
}
