package terraform

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Stored describes a root's state without its values.
type Stored struct {
	// Lineage is the ID that Terraform gave the state when it created it, if that is known.
	Lineage string `json:"lineage,omitempty"`
	// Resources counts the managed instances now, and After once the plan has applied.
	Resources int `json:"resources"`
	After     int `json:"after"`
	// Empty says that the state has neither resources nor outputs.
	Empty bool `json:"empty,omitempty"`
	// Locks says that the backend has a lock which excludes applies on other machines.
	Locks bool `json:"locks,omitempty"`
	// Objects and Imports map the identities of real objects to their addresses. An identity may be secret.
	Objects map[string]string `json:"-"`
	Imports map[string]string `json:"-"`
	// Destroys has the entries of Objects that the plan deletes or replaces, keyed by the hashes of their identities.
	Destroys map[string]string `json:"destroys,omitempty"`
	// DeletedTypes are the types of the real objects that the plan deletes and does not replace, sorted.
	DeletedTypes []string `json:"deletedTypes,omitempty"`
	// Created has, by address, the [ObjectHash] of each object that the apply created. It is set once the plan has
	// applied.
	Created map[string]string `json:"created,omitempty"`
	// Outputs has the [OutputHash] of each output that the apply changed, except hidden ones. It is set with Created.
	Outputs map[string]string `json:"outputs,omitempty"`

	// Workspaces are the Terraform workspaces of the root's backend, if the caller asked for them.
	Workspaces []string `json:"-"`

	// creates and deletes are the plan's resource changes that Twin compares.
	creates, deletes []digest.Value
}

// StoredBefore describes the state that a plan was made against.
func StoredBefore(plan digest.Value, lineage string) *Stored {
	s := &Stored{Lineage: lineage, Objects: map[string]string{}, Imports: map[string]string{}}
	destroyed := map[string]string{}
	for _, r := range items(plan.Get("resource_changes")) {
		change := r.Get("change")
		switch {
		case textOf(r, "mode") != "managed":
			continue
		case !change.Get("importing").IsNull():
			addObject(s.Imports, r, change.Get("before"))
		case !change.Get("before").IsNull():
			s.Resources++
			addObject(s.Objects, r, change.Get("before"))
		}
		if slices.ContainsFunc(items(change.Get("actions")), isDelete) {
			addObject(destroyed, r, change.Get("before"))
		}
		if s.addCandidate(r); !change.Get("after").IsNull() {
			s.After++
		}
	}
	s.SetDestroys(destroyed)
	for _, r := range s.deletes {
		s.DeletedTypes = append(s.DeletedTypes, textOf(r, "type"))
	}
	slices.Sort(s.DeletedTypes)
	s.DeletedTypes = slices.Compact(s.DeletedTypes)
	s.Empty = s.Resources+plan.Get("resource_drift").Len() == 0
	for _, output := range items(plan.Get("output_changes")) {
		s.Empty = s.Empty && output.Get("before").IsNull()
	}
	return s
}

func isDelete(action digest.Value) bool {
	text, _ := action.Text()
	return text == "delete"
}

// SetDestroys sets Destroys from a map of object identities to addresses, by hashing the identities.
func (s *Stored) SetDestroys(objects map[string]string) {
	if len(objects) == 0 {
		return
	}
	s.Destroys = map[string]string{}
	for id, address := range objects {
		s.Destroys[hashOf(id)] = address
	}
}

// DestroyedTypes returns the types of Destroys, sorted.
func (s *Stored) DestroyedTypes() []string {
	types := map[string]bool{}
	for _, address := range s.Destroys {
		types[typeAt(address)] = true
	}
	return slices.Sorted(maps.Keys(types))
}

func typeAt(address string) string {
	kind, _, _ := strings.Cut(address, ".")
	return kind
}

// DestroysFrom returns the address of an object of one of some types that this plan destroys, and that another
// state keeps or imports. It returns "" if there is none.
func (s *Stored) DestroysFrom(other *Stored, types []string) string {
	kept := slices.AppendSeq(slices.Collect(maps.Keys(other.Objects)), maps.Keys(other.Imports))
	slices.Sort(kept)
	for _, id := range kept {
		hash := hashOf(id)
		address := s.Destroys[hash]
		if address != "" && other.Destroys[hash] == "" && slices.Contains(types, typeAt(address)) {
			return address
		}
	}
	return ""
}

// Lacks reports whether another state has resources that this one does not.
func (s *Stored) Lacks(other *Stored) bool {
	for id := range other.Objects {
		if s.Objects[id]+s.Imports[id] == "" {
			return true
		}
	}
	return s.Resources+len(s.Imports) < other.Resources
}

// StoredIn describes a state file, which may be absent.
func StoredIn(state digest.Value) *Stored {
	s := &Stored{Lineage: textOf(state, "lineage"), Objects: map[string]string{}}
	for _, r := range items(state.Get("resources")) {
		for _, instance := range items(r.Get("instances")) {
			if textOf(r, "mode") == "managed" {
				s.Resources++
				addObject(s.Objects, r, instance.Get("attributes"))
			}
		}
	}
	s.After, s.Empty = s.Resources, s.Resources+state.Get("outputs").Len() == 0
	return s
}

// addObject records an object's identity. That includes the ARN, because many IDs are names that repeat in each
// account.
func addObject(objects map[string]string, resource, values digest.Value) {
	if kind, id := textOf(resource, "type"), textOf(values, "id"); id != "" {
		objects[kind+" "+id+" "+textOf(values, "arn")] = kind + "." + textOf(resource, "name")
	}
}

var creationLine = regexp.MustCompile(`(?m)^([\w.-]+(?:\[[^\n]*?\][\w.-]*)*): Creation complete after \w+ \[id=(.+)\]\r?$`)

// Created reads the ObjectHash of each new object from the output of an apply, by address. It returns nil if there is none.
func Created(output string) (objects map[string]string) {
	for _, line := range creationLine.FindAllStringSubmatch(output, -1) {
		if objects == nil {
			objects = map[string]string{}
		}
		objects[line[1]] = ObjectHash(line[1], line[2])
	}
	return objects
}
