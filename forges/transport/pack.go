package transport

import (
	"bytes"
	"compress/flate"
	"errors"
	"sync"
)

// packers are reused because each holds about a megabyte.
var packers sync.Pool

// pack compresses a body for the cache. API responses are repetitive, and uncompressed they
// are much of a large server's heap.
func pack(body []byte) (packed []byte, err error) {
	var out bytes.Buffer
	w, ok := packers.Get().(*flate.Writer)
	if ok {
		w.Reset(&out)
	} else if w, err = flate.NewWriter(&out, flate.BestSpeed); err != nil {
		return nil, err
	}
	defer packers.Put(w)
	_, err = w.Write(body)
	err = errors.Join(err, w.Close())
	return bytes.Clone(out.Bytes()), err
}
