package cfntest

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const deleting = "DELETE_IN_PROGRESS"

func (s *State) newStack(name string) *Stack {
	return &Stack{id: s.arn("stack", name), Status: review, created: s.now(), sets: map[string]*changeSet{}, children: map[string]*Stack{}}
}

// event records the status of a resource or, without an id, of the stack.
func (s *State) event(st *Stack, id, status, reason string) {
	s.serial++
	about := tags("LogicalResourceId", id)
	if id == "" {
		st.Status = status
		about = tags("LogicalResourceId", nameIn(st.id), "PhysicalResourceId", st.id, "ResourceType", stackType)
	} else if child := st.children[id]; child != nil {
		about += tags("PhysicalResourceId", child.id, "ResourceType", stackType)
	}
	st.events = slices.Insert(st.events, 0, about+tags("EventId", strconv.Itoa(s.serial), "Timestamp", time.Unix(int64(s.serial), 0).UTC().Format(time.RFC3339),
		"ClientRequestToken", st.token, "ResourceStatus", status, "ResourceStatusReason", reason))
}

// finish ends a creation or an update. A resource with the property Fail rolls it back.
func (s *State) finish(st *Stack) {
	next := *st.pending
	st.pending = nil
	if len(next.children) > 0 { // CloudFormation reads the children's URLs again
		next = s.evaluate(nameIn(st.id), next.original, next.given, true)
		s.executed = append(s.executed, next.urls()...)
	}
	creating := st.Status == "CREATE_IN_PROGRESS"
	switch {
	case s.attempt(st, &next):
		s.commit(st, &next)
	case creating:
		st.deployment = deployment{original: next.original, processed: next.processed, parameters: next.parameters, resources: next.resources}
		maps.DeleteFunc(st.resources, func(_ string, r resource) bool { return r.properties["Fail"] != "" })
		s.event(st, "", "ROLLBACK_"+result(s.deleteResources(st, nil)), "")
	default:
		s.event(st, "", "UPDATE_ROLLBACK_"+result(s.canRollBack(&st.deployment)), "")
	}
}

func result(ok bool) string {
	if ok {
		return "COMPLETE"
	}
	return "FAILED"
}

func (st *Stack) operation() string {
	if st.original == "" {
		return "CREATE_"
	}
	return "UPDATE_"
}

func (s *State) attempt(st *Stack, next *deployment) bool {
	for _, id := range sorted(next.resources) {
		reason := next.resources[id].properties["Fail"]
		if d := next.children[id]; d != nil {
			child := cmp.Or(st.children[id], s.newStack(ChildName(nameIn(st.id), id)))
			child.parent = st.id
			st.children[id] = child
			s.byID[child.id] = child
			s.event(st, id, st.operation()+"IN_PROGRESS", "")
			if d.rejected != "" || !s.attempt(child, d) {
				reason = "Embedded stack " + child.id + " was not successfully updated."
			}
		}
		s.event(st, id, st.operation()+result(reason == ""), reason)
		if reason != "" {
			return false
		}
	}
	return true
}

// commit completes an operation on a stack and its children. It succeeds even if an old resource cannot be deleted.
func (s *State) commit(st *Stack, next *deployment) {
	for id, child := range next.children {
		st.children[id].updated = s.now()
		s.commit(st.children[id], child)
	}
	s.deleteResources(st, next.resources)
	s.event(st, "", st.operation()+"COMPLETE", "")
	st.deployment = *next
	s.Stacks[nameIn(st.id)] = st
}

func (s *State) deleteResources(st *Stack, except map[string]resource) bool {
	ok := true
	for _, id := range sorted(st.resources) {
		if except[id].typ != "" || st.resources[id].status == "DELETE_COMPLETE" {
			continue
		}
		r := st.resources[id]
		s.event(st, id, deleting, "")
		switch child := st.children[id]; {
		case r.policy == "Retain":
			r.status = "DELETE_SKIPPED"
		case s.Undeletable[id] != "", child != nil && !s.finishDeletion(child):
			r.status = "DELETE_FAILED"
			ok = false
		default:
			r.status = "DELETE_COMPLETE"
		}
		st.resources[id] = r
		s.event(st, id, r.status, s.Undeletable[id])
	}
	return ok
}

// deleteStack accepts a stack whose export is imported, and then returns it to its status.
func (s *State) deleteStack(st *Stack, form url.Values) (failure string) {
	if st.Protected {
		return invalid + "Stack [" + nameIn(st.id) + "] cannot be deleted while TerminationProtection is enabled"
	}
	before := st.Status
	st.token = form.Get("ClientRequestToken")
	st.Role = cmp.Or(form.Get("RoleARN"), st.Role)
	s.event(st, "", deleting, "User Initiated")
	for name, other := range s.Stacks {
		for _, export := range other.imports {
			if _, ours := st.exports[export]; ours {
				s.event(st, "", before, "Delete canceled. Cannot delete export "+export+" as it is in use by "+name)
			}
		}
	}
	if before == review {
		s.finishDeletion(st)
	}
	return ""
}

// finishDeletion leaves a deleted stack readable by its ID.
func (s *State) finishDeletion(st *Stack) bool {
	ok := s.deleteResources(st, nil)
	s.event(st, "", "DELETE_"+result(ok), "")
	if ok {
		delete(s.Stacks, nameIn(st.id))
	}
	return ok
}

func (st *Stack) summaries() (all []string) {
	for _, id := range sorted(st.resources) {
		r := st.resources[id]
		physical := r.properties["Name"]
		if child := st.children[id]; child != nil {
			physical = child.id
		}
		all = append(all, tags("LogicalResourceId", id, "PhysicalResourceId", physical, "ResourceType", r.typ, "ResourceStatus", cmp.Or(r.status, "CREATE_COMPLETE")))
	}
	return all
}

func (st *Stack) updatable() bool {
	return st.Status == review || strings.HasSuffix(st.Status, "_COMPLETE") && st.Status != "ROLLBACK_COMPLETE"
}
