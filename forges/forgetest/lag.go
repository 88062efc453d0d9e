package forgetest

// lag is how far a forge's API is behind its webhooks and its git server.
type lag struct {
	after  int64 // the last ID that is not affected
	reads  int
	missed map[int64]int
	// proposals counts the requests for a merge request that were refused.
	proposals int
}

// LagReads makes GitHub's API miss each comment and review that a person writes from now on, in
// its first reads: a list lacks it, and a request for it gets 404. Its webhook is sent at once.
// GitLab instead refuses so many requests for a merge request, because it does not see the branch yet.
// Each call replaces the one before, so 0 ends the lag.
func (f *Forge) LagReads(reads int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lag = lag{after: f.lastID, reads: reads, missed: map[int64]int{}}
}

// misses reports whether this read of a comment or review is too early. The caller holds mu.
func (l lag) misses(id int64, author *User) bool {
	if id <= l.after || author.Type == typeBot || l.missed[id] >= l.reads {
		return false
	}
	l.missed[id]++
	return true
}
