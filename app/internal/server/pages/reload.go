package pages

import "time"

// RefusedReload is a reload that left the old settings in force.
type RefusedReload struct {
	At time.Time
	// Reason is empty for those who may not see it.
	Reason string
}
