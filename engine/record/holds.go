package record

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Holds says what stops the members of an environment. It never authorises anything.
type Holds struct {
	Version int    `json:"version"`
	Env     string `json:"env"`
	// Holds are oldest first.
	Holds []Hold `json:"holds,omitempty"`
	// Acts are the newest freezes and unfreezes, oldest first.
	Acts []FreezeAct `json:"acts,omitempty"`
	// Stopped has the members that the last apply did not finish. Commit is that apply's commit, and
	// Seen identifies the approvals that it read.
	Stopped map[string]Stop `json:"stopped,omitempty"`
	Commit  string          `json:"commit,omitempty"`
	Seen    []string        `json:"seen,omitempty"`
	// Running has the steps that may still be running, even if their apply has lost its lease.
	Running []Running `json:"running,omitempty"`
	// Repairs has the numbers of the open repairs.
	Repairs []int `json:"repairs,omitempty"`
	// Inherited names the former environments whose freezes this one has taken over.
	Inherited []string `json:"inherited,omitempty"`
}

// Cause says why a member does not apply. Causes appear in JSON output and never change.
type Cause string

// The causes of a Hold. A freeze lasts until a person ends it. Any other hold only invalidates the approvals that were
// given before it.
const (
	Frozen    Cause = "frozen"
	Cancelled Cause = "cancelled"
	Failed    Cause = "failed"
	// ReadChanged means that an upstream output changed after the member was planned.
	ReadChanged Cause = "read-changed"
)

// The further causes of a Stop.
const (
	NotApproved Cause = "not-approved"
	PlanFailed  Cause = "plan-failed"
	// After means that an earlier environment has not applied the change, or not long enough ago.
	After Cause = "after"
	// Unreachable means that an earlier step of the member may still be running on the host in By.
	Unreachable Cause = "unreachable"
	// Interrupted means that an earlier step of the member has an unknown outcome, so that another
	// could create or run something twice.
	Interrupted Cause = "interrupted"
	// Dependency means that the member depends on one that is stopped, or is read by one that is Unreachable.
	Dependency Cause = "dependency"
	// NotStarted means that the apply ended before it reached the member.
	NotStarted Cause = "not-started"
	// Applying means that another apply, of the commit in Started, has not finished the member.
	Applying Cause = "applying"
	// Queued means that the member reads one that is Applying, or is read by it.
	Queued Cause = "queued"
	// Reverted means that the commit in By, which the apply does not include, undoes a change to the member.
	Reverted Cause = "reverted"
)

// Lost reports whether the member waits for a person to check a step whose result is unknown.
func (c Cause) Lost() bool { return c == Unreachable || c == Interrupted }

// Hold keeps some members from applying until it is released. A [Stop] only reports why an apply did not finish one.
type Hold struct {
	Cause Cause `json:"cause"`
	// Members are the members that are held. It is empty for a freeze of the whole environment, which holds all except
	// those in Except.
	Members []string `json:"members,omitempty"`
	Except  []string `json:"except,omitempty"`
	By      string   `json:"by,omitempty"`
	Reason  string   `json:"reason,omitempty"`
	// Source is the hash of the inputs with which the member failed. The hold does not stop a plan from other inputs.
	Source    string `json:"source,omitempty"`
	Timestamp string `json:"timestamp"`
	// States has a hash of each frozen root's state location, to recognise the root under a new name.
	States map[string]string `json:"states,omitempty"`
	// Steps has the kind of every member without a Terraform state, while one of them is frozen. If the frozen one is
	// renamed, it is recognised as a new member of the same kind.
	Steps map[string]string `json:"steps,omitempty"`
	// Covers maps each further step of a frozen component to the member, one of Members, whose freeze also stops it.
	Covers map[string]string `json:"covers,omitempty"`
	// Merge is the commit of a cancelled pull request. The hold stops only the applies that include it.
	Merge string `json:"merge,omitempty"`
}

// Has reports whether the hold applies to a member.
func (h Hold) Has(member string) bool {
	if len(h.Members) == 0 {
		return !slices.Contains(h.Except, member)
	}
	return slices.Contains(h.Members, cmp.Or(h.Covers[member], member))
}

// Stop is why the last apply did not finish a member. It has no text from a plan or a log.
type Stop struct {
	Cause Cause `json:"cause"`
	// By depends on Cause: the component for Dependency, the awaited member for Queued, the environment for After, the
	// commit for Reverted, or the user who froze or cancelled the member.
	By string `json:"by,omitempty"`
	// Merges are the commits that the earlier environment must apply first. Until is when the wait after that apply ends.
	Merges []string  `json:"merges,omitempty"`
	Until  time.Time `json:"until,omitzero"`
	// Started is the newest commit at which the member's apply started without finishing.
	Started string `json:"started,omitempty"`
	// Upstream are the members that it depends on or reads.
	Upstream []string `json:"upstream,omitempty"`
}

// String completes a sentence that starts with the member's name.
func (s Stop) String() string {
	switch s.Cause {
	case Frozen:
		return "is frozen by " + s.By
	case Unreachable:
		return "may still be applying on " + s.By + ", which was lost during an earlier apply"
	case Interrupted:
		return "was interrupted during an earlier apply, whose outcome is unknown"
	case Cancelled:
		return "was cancelled"
	case Failed:
		return "failed to apply"
	case PlanFailed:
		return "failed to plan"
	case NotApproved, ReadChanged:
		return "waits for an approval"
	case After:
		if !s.Until.IsZero() {
			return fmt.Sprintf("applied in %s, and waits until %s", s.By, s.Until.UTC().Format("2006-01-02 15:04:05 UTC"))
		}
		return "waits for " + s.By + " to apply the same change"
	case Dependency:
		return "waits for " + s.By
	case Applying:
		return fmt.Sprintf("is still in the apply of %.12s", s.Started)
	case Queued:
		return "waits until " + s.By + " has applied"
	case Reverted:
		return "has a change that " + s.By + " undoes, and waits until that commit or a later one is green"
	case NotStarted:
	}
	return "has not started"
}

// Busy reports whether the member waits only for another apply that is running.
func (s Stop) Busy() bool { return s.Cause == Applying || s.Cause == Queued }

// Freeze returns the newest freeze of a member, or nil.
func (h Holds) Freeze(member string) *Hold {
	for i, hold := range slices.Backward(h.Holds) {
		if hold.Cause == Frozen && hold.Has(member) {
			return &h.Holds[i]
		}
	}
	return nil
}

// Add adds a hold in place of the older ones with the same cause on its members. A hold of the whole
// environment replaces only another such hold.
func (h *Holds) Add(hold Hold) {
	if len(hold.Members) == 0 {
		h.releaseWhole(hold.Cause)
	} else {
		h.Release(hold.Members, hold.Cause)
	}
	h.Holds = append(h.Holds, hold)
}

func (h *Holds) releaseWhole(cause Cause) {
	h.Holds = slices.DeleteFunc(slices.Clone(h.Holds), func(hold Hold) bool { return hold.Cause == cause && len(hold.Members) == 0 })
}

// without returns the hold's members, apart from the freed ones and those that share a state with one of them.
func (h Hold) without(freed []string) []string {
	return slices.DeleteFunc(slices.Clone(h.Members), func(member string) bool {
		return slices.ContainsFunc(freed, func(name string) bool {
			name = cmp.Or(h.Covers[name], name)
			sameState := h.States[name] != "" && h.States[name] == h.States[member]
			return name == member || sameState
		})
	})
}

// Release ends the holds with some causes on members, or on all if members is empty. It reports
// whether there was one.
func (h *Holds) Release(members []string, causes ...Cause) (found bool) {
	var left []Hold
	for _, hold := range h.Holds {
		freed := slices.DeleteFunc(slices.Clone(members), func(name string) bool { return !hold.Has(name) })
		onOthers := len(members) > 0 && len(freed) == 0
		if !slices.Contains(causes, hold.Cause) || onOthers {
			left = append(left, hold)
			continue
		}
		found = true
		rest := hold.without(freed)
		switch {
		case len(members) == 0:
		case len(hold.Members) == 0:
			hold.Except = slices.Concat(hold.Except, freed)
			left = append(left, hold)
		case len(rest) > 0:
			hold.Members = rest
			left = append(left, hold)
		}
	}
	h.Holds = left
	return found
}

// HoldsPath returns the ledger path of an environment's holds.
func HoldsPath(prefix, env string) string { return prefix + "_holds/" + envSegment(env) + ".json" }

// JSON returns the holds as stored.
func (h Holds) JSON() []byte {
	h.Version = Version
	return encode(h)
}

// ParseHolds reads an environment's holds.
func ParseHolds(data []byte) (Holds, error) {
	var h Holds
	err := decode(data, &h)
	if err == nil {
		err = errors.Join(version(h.Version), named("env", h.Env))
	}
	for i, hold := range h.Holds {
		field := fmt.Sprintf("holds[%d].", i)
		err = errors.Join(err, moment(field+"timestamp", hold.Timestamp),
			oneOf(field+"cause", string(hold.Cause), string(Frozen), string(Cancelled), string(Failed), string(ReadChanged)))
	}
	if err != nil {
		return Holds{}, fmt.Errorf("reading holds: %w", err)
	}
	return h, nil
}
