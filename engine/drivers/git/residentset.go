package git

import (
	"slices"
	"sync"
)

// residentSet limits how many resident processes wait for a request. Without it, a server would keep a process
// and a thread for every repository that it visits.
type residentSet struct {
	limit int

	mu    sync.Mutex
	byUse []*resident // least recently used first
}

// allResidents is shared by every clone. It has room for both processes of 16 busy clones.
var allResidents = &residentSet{limit: 32}

// touch marks r as the most recently used, and returns the one that no longer fits, or nil.
func (s *residentSet) touch(r *resident) (surplus *resident) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byUse = append(without(s.byUse, r), r)
	if len(s.byUse) <= s.limit {
		return nil
	}
	surplus = s.byUse[0]
	s.byUse = slices.Delete(s.byUse, 0, 1)
	return surplus
}

func (s *residentSet) remove(r *resident) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byUse = without(s.byUse, r)
}

func without(list []*resident, r *resident) []*resident {
	return slices.DeleteFunc(list, func(other *resident) bool { return other == r })
}
