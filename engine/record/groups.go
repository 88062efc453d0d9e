package record

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Groups locks the roots of an environment whose newest state exists on only one machine. That happens while a group
// of roots applies as one configuration, and after a backend has rejected a root's state. A plan on another machine
// would create their resources again.
type Groups struct {
	Version  int             `json:"version"`
	Env      string          `json:"env"`
	Open     []OpenGroup     `json:"open"`
	Released []ReleasedGroup `json:"released,omitempty"` // never pruned, because a machine can come back at any time
}

// OpenGroup is the lock on one group or root.
type OpenGroup struct {
	ID      string   `json:"id"` // 12 hex digits
	Group   string   `json:"group"`
	Members []string `json:"members"`
	Commit  string   `json:"commit"`
	// Run is the token of the apply's [Attempt], or "" if it has none.
	Run string `json:"run,omitempty"`
	// Machine and Journal tell users where the file with the newest state is.
	Machine   string `json:"machine"`
	Journal   string `json:"journal"`
	StartedAt string `json:"startedAt"`
	// Kept marks a single root whose backend rejected its state at StartedAt. Journal is then the file of that state.
	Kept bool `json:"kept,omitempty"`
}

// ReleasedGroup is a lock that an administrator has ended, after checking the states in the backends. Its journal
// must be ignored.
type ReleasedGroup struct {
	OpenGroup

	ReleasedBy string `json:"releasedBy"`
	ReleasedAt string `json:"releasedAt"`
	URL        string `json:"url,omitempty"` // of the comment that asked for it
}

// GroupsPath returns the ledger path of an environment's Groups.
func GroupsPath(prefix, env string) string { return prefix + GroupsDir + envSegment(env) + ".json" }

// GroupsDir is the directory of all Groups records, below a ledger prefix.
const GroupsDir = "_groups/"

// Begin adds a lock, unless it is there.
func (g *Groups) Begin(one OpenGroup) (changed bool) {
	if g.index(one.ID) >= 0 {
		return false
	}
	g.Open = append(g.Open, one)
	return true
}

// End removes a lock, if it is there.
func (g *Groups) End(id string) (changed bool) {
	i := g.index(id)
	if i < 0 {
		return false
	}
	g.Open = slices.Delete(g.Open, i, i+1)
	return true
}

// Release ends a lock at an administrator's request, if it is there.
func (g *Groups) Release(id, by, at, url string) (found bool) {
	i := g.index(id)
	if i < 0 {
		return false
	}
	g.Released = append(g.Released, ReleasedGroup{OpenGroup: g.Open[i], ReleasedBy: by, ReleasedAt: at, URL: url})
	return g.End(id)
}

// IsOpen reports whether a lock is held.
func (g *Groups) IsOpen(id string) bool { return g.index(id) >= 0 }

// WasReleased reports whether an administrator has ended a lock.
func (g *Groups) WasReleased(id string) bool {
	return slices.ContainsFunc(g.Released, func(r ReleasedGroup) bool { return r.ID == id })
}

func (g *Groups) index(id string) int {
	return slices.IndexFunc(g.Open, func(o OpenGroup) bool { return o.ID == id })
}

// String names the locked roots in a message.
func (o OpenGroup) String() string {
	if o.Kept {
		return "root " + strings.Join(o.Members, ", ")
	}
	return fmt.Sprintf("the group of %s", strings.Join(o.Members, ", "))
}

// JSON returns the record as stored.
func (g Groups) JSON() []byte {
	g.Version = Version
	if g.Open == nil {
		g.Open = []OpenGroup{}
	}
	return encode(g)
}

// maxGroups limits the size of the record in bytes, to about ten thousand groups.
const maxGroups = 8 << 20

// ParseGroups reads the record at a path. It validates every field, because anyone who can push may have written it,
// and its text is printed in terminals and in commands to copy.
func ParseGroups(path string, data []byte) (Groups, error) {
	var g Groups
	err := fmt.Errorf("it has %d bytes, more than %d", len(data), maxGroups)
	if len(data) <= maxGroups {
		err = decode(data, &g, "version", "open")
	}
	if err == nil {
		err = errors.Join(version(g.Version), named("env", g.Env))
	}
	if err == nil && !strings.HasSuffix("/"+path, "/"+GroupsPath("", g.Env)) {
		err = fmt.Errorf("env: it is the record of %q", g.Env)
	}
	if err == nil {
		err = g.check()
	}
	if err != nil {
		return Groups{}, fmt.Errorf("reading open groups: %w", err)
	}
	return g, nil
}

// check returns an error for the first invalid lock.
func (g *Groups) check() error {
	open := map[string]bool{}
	for i, o := range g.Open {
		err := o.check()
		if err == nil && open[o.ID] {
			err = fmt.Errorf("id: %s appears twice", o.ID)
		}
		if err != nil {
			return fmt.Errorf("open[%d].%w", i, err)
		}
		open[o.ID] = true
	}
	for i, r := range g.Released {
		if err := r.check(); err != nil {
			return fmt.Errorf("released[%d].%w", i, err)
		}
	}
	return nil
}

var groupID = regexp.MustCompile(`^[0-9a-f]{12}$`)

func (o OpenGroup) check() error {
	if !groupID.MatchString(o.ID) {
		return fmt.Errorf("id: %.40q is not 12 hex digits", o.ID)
	}
	if len(o.Members) == 0 {
		return errors.New("members: missing")
	}
	if err := sha("commit", o.Commit); err != nil {
		return err
	}
	for _, text := range slices.Concat(o.Members, []string{o.Group, o.Run, o.Machine, o.Journal, o.StartedAt}) {
		if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
			return fmt.Errorf("%s: %.40q can't be shown", o.ID, text)
		}
	}
	return nil
}
