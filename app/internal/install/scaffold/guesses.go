package scaffold

func (r *Root) guess(setting string) { r.Guess = sortedSet(append(r.Guess, setting)) }

// guessStates marks the new roots whose state may be chosen outside their own files.
func (s *scanner) guessStates() {
	for _, r := range s.result.added() {
		w := s.layout.wrappingOf(r.Dir)
		if w.workspace == "" && r.project == nil && len(s.result.Appliers) > 0 { // a tool can have settings outside the repository
			w.workspace = s.result.Appliers[0].Why
		}
		s.result.guessBecause(r, "workspace", w.workspace)
		s.result.guessBecause(r, "backendConfig", w.backend)
		if len(r.outline.Needs.Variables) > 0 {
			r.guess("envVars")
		}
		// The root's code names a state by itself, so its backend files may not be in use.
		if own := s.layout.dirs[r.Dir].State; r.project == nil && len(r.BackendFiles) > 0 && own.Exact() && !own.InCheckout() {
			r.guess("backendFiles")
		}
	}
}
