package cloudtest

import (
	"net/http"
	"slices"
	"strings"
)

// Fault replaces the answer to the next request with a method and a part of a path.
type Fault struct {
	Method, Path string
	// Status zero breaks the answer off.
	Status int
	Body   string
	// Served lets the request take effect first.
	Served bool
}

// Inject adds faults, each of which happens once.
func (s *Server) Inject(faults ...Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, faults...)
}

func (s *Server) answerOrFail(header http.Header, r *http.Request, data []byte) reply {
	i := slices.IndexFunc(s.faults, func(f Fault) bool { return f.Method == r.Method && strings.Contains(r.URL.Path, f.Path) })
	if i < 0 {
		return s.answer(header, r, data)
	}
	f := s.faults[i]
	s.faults = slices.Delete(s.faults, i, i+1)
	if f.Served {
		s.answer(http.Header{}, r, data)
	}
	if f.Status == 0 {
		header.Set("Content-Length", "2")
		return reply{http.StatusOK, "{"}
	}
	return reply{f.Status, f.Body}
}
