package recording

import (
	"fmt"

	"github.com/chant-bot/chant/engine/project"
)

// Unplanned means that planning the newest merge failed, perhaps only because a registry or cloud was
// unavailable. Its record is provisional: until the commit is applied, every later recording plans it
// again, so that an outage does not cost it its approval.
//
//nolint:errname // an outcome that callers branch on, named as one
type Unplanned struct {
	Commit  string
	Message string // the member and the planner's error
}

func (u *Unplanned) Error() string {
	return fmt.Sprintf("the merge %s failed to plan: %s; retry when the cause is fixed, or push a commit that fixes it", project.Short(u.Commit), u.Message)
}
