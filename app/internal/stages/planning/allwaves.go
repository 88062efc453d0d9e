package planning

import (
	"context"
)

// AllWaves returns the waves of the change, with the components that an apply by root has already finished.
func (s *Session) AllWaves(ctx context.Context) ([][]string, error) {
	in := s.in
	in.Ahead = nil
	selection, _, err := in.selectChanged(ctx)
	return selection.Waves, err
}
