package cfntest

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	review  = "REVIEW_IN_PROGRESS"
	invalid = "ValidationError: "
)

// Stack is one stack.
type Stack struct {
	deployment

	Status                                 string
	id, created, updated, changeSet, token string
	sets                                   map[string]*changeSet
	pending                                *deployment
	events                                 []string
}

type changeSet struct {
	deployment

	id, created string
	polled      bool
}

func (s *State) arn(kind, name string) string {
	s.serial++
	return fmt.Sprintf("arn:aws:cloudformation:us-east-1:123456789012:%s/%s/%d", kind, name, s.serial)
}

func (s *State) now() string { return time.Now().Add(-s.Age).UTC().Format("2006-01-02T15:04:05.000Z") }

// nameIn accepts a name or an ARN.
func nameIn(id string) string {
	parts := strings.Split(id, "/")
	return parts[len(parts)/2]
}

func (s *State) serve(action string, form url.Values) (result, failure string) {
	name := nameIn(form.Get("StackName"))
	st := s.Stacks[name]
	switch {
	case action == "CreateChangeSet":
		return s.createChangeSet(name, form)
	case name != "" && st == nil:
		return "", invalid + "Stack with id " + name + " does not exist"
	case form.Has("ChangeSetName"):
		return s.serveChangeSet(action, form)
	case st == nil:
		return s.serveList(action, form)
	}
	switch action {
	case "DescribeStacks":
		result = list("Stacks", tags("StackId", st.id, "StackStatus", st.Status, "ChangeSetId", st.changeSet, "LastUpdatedTime", st.updated)+list("Parameters", st.parameters...)+list("Outputs", st.outputs...))
		if st.pending != nil && !s.Paused {
			st.finish()
		}
	case "GetTemplate":
		result = st.template(form)
	case "DescribeStackEvents":
		result = page(form, "StackEvents", st.events)
	case "ListChangeSets":
		var members []string
		for _, name := range sorted(st.sets) {
			members = append(members, tags("ChangeSetName", name, "CreationTime", st.sets[name].created, "ExecutionStatus", "AVAILABLE"))
		}
		result = page(form, "Summaries", members)
	case "DeleteStack":
		delete(s.Stacks, name)
	case "CancelUpdateStack":
		st.pending, st.Status = nil, "UPDATE_ROLLBACK_COMPLETE"
	default:
		failure = "InvalidAction: " + action
	}
	return result, failure
}

func (s *State) serveList(action string, form url.Values) (result, failure string) {
	var stacks, exports, imports []string
	for _, name := range sorted(s.Stacks) {
		st := s.Stacks[name]
		if st.Status == form.Get("StackStatusFilter.member.1") {
			stacks = append(stacks, tags("StackName", name, "CreationTime", st.created))
		}
		for _, export := range sorted(st.exports) {
			exports = append(exports, tags("Name", export, "Value", st.exports[export]))
		}
		if slices.Contains(st.imports, form.Get("ExportName")) {
			imports = append(imports, name)
		}
	}
	if action == "ListImports" && imports == nil {
		return "", invalid + "Export '" + form.Get("ExportName") + "' is not imported by any stack."
	}
	return map[string]string{"ListStacks": page(form, "StackSummaries", stacks), "ListExports": page(form, "Exports", exports), "ListImports": page(form, "Imports", imports)}[action], ""
}

func (s *State) createChangeSet(name string, form url.Values) (result, failure string) {
	st := cmp.Or(s.Stacks[name], &Stack{id: s.arn("stack", name), Status: review, created: s.now(), sets: map[string]*changeSet{}})
	setName, given := form.Get("ChangeSetName"), map[string]string{}
	for key := range form {
		if prefix, ok := strings.CutSuffix(key, ".ParameterKey"); ok {
			given[form.Get(key)] = form.Get(prefix + ".ParameterValue")
			if form.Get(prefix+".UsePreviousValue") == "true" {
				if given[form.Get(key)] = st.given[form.Get(key)]; st.Status == review {
					return "", invalid + "UsePreviousValue is not allowed for a new stack"
				}
			}
		}
	}
	d := s.evaluate(name, cmp.Or(form.Get("TemplateBody"), s.Objects[form.Get("TemplateURL")]), given)
	switch {
	case (form.Get("ChangeSetType") == "CREATE") != (st.Status == review) || st.pending != nil || st.Status == "ROLLBACK_COMPLETE":
		return "", invalid + "Stack:" + st.id + " is in " + st.Status + " state and can not be updated."
	case st.sets[setName] != nil:
		return "", "AlreadyExistsException: ChangeSet " + setName + " already exists"
	case len(form.Get("TemplateBody")) > 51200:
		return "", invalid + "Member must have length less than or equal to 51200"
	case d.rejected != "":
		return "", invalid + d.rejected
	case d.failed == "" && len(d.changes(st.deployment, false)) == 0 && slices.Equal(d.outputs, st.outputs) && slices.Equal(d.parameters, st.parameters):
		d.failed = "The submitted information didn't contain changes. Submit different information to create a change set."
	}
	s.Stacks[name], st.sets[setName] = st, &changeSet{deployment: d, id: s.arn("changeSet", setName), created: s.now()}
	return tags("Id", st.sets[setName].id, "StackId", st.id), ""
}

func (s *State) serveChangeSet(action string, form url.Values) (result, failure string) {
	name := nameIn(form.Get("ChangeSetName"))
	for _, st := range s.Stacks {
		set := st.sets[name]
		if set == nil {
			continue
		}
		switch describe := action == "DescribeChangeSet"; {
		case describe && !set.polled:
			result = tags("Status", "CREATE_IN_PROGRESS")
		case describe && set.failed != "":
			result = tags("Status", "FAILED", "StatusReason", set.failed)
		case describe:
			result = tags("Status", "CREATE_COMPLETE") + list("Parameters", set.parameters...) + page(form, "Changes", set.changes(st.deployment, form.Get("IncludePropertyValues") == "true"))
		case action == "DescribeEvents":
			result = page(form, "OperationEvents", append([]string{tags("EventType", "STACK_EVENT", "OperationStatus", "FAILED")}, set.validations...))
		case action == "GetTemplate":
			result = set.template(form)
		case action == "DeleteChangeSet" && set.polled:
			delete(st.sets, name)
		case !set.polled || set.failed != "":
			failure = "InvalidChangeSetStatus: the change set cannot be used in its current status"
		default:
			st.Status = map[bool]string{true: "CREATE_IN_PROGRESS", false: "UPDATE_IN_PROGRESS"}[st.Status == review]
			st.pending, st.changeSet, st.token, st.updated = &set.deployment, set.id, form.Get("ClientRequestToken"), s.now()
			clear(st.sets)
		}
		set.polled = true
		return result, failure
	}
	return "", "ChangeSetNotFound: ChangeSet [" + name + "] does not exist"
}

// finish ends an operation. A resource with the property Fail rolls it back.
func (st *Stack) finish() {
	next, operation := *st.pending, strings.TrimSuffix(st.Status, "IN_PROGRESS")
	st.pending = nil
	for _, id := range sorted(next.resources) {
		status, reason := "COMPLETE", next.resources[id].properties["Fail"]
		if reason != "" {
			status = "FAILED"
		}
		st.events = slices.Insert(st.events, 0, tags("EventId", strconv.Itoa(len(st.events)), "ClientRequestToken", st.token, "LogicalResourceId", id, "ResourceStatus", operation+status, "ResourceStatusReason", reason))
		if reason != "" {
			st.Status = strings.TrimPrefix(operation+"ROLLBACK_COMPLETE", "CREATE_")
			return
		}
	}
	st.deployment, st.Status = next, operation+"COMPLETE"
}

// Update replaces a stack's template, as another tool would.
func (s *State) Update(name, body string) {
	st := s.Stacks[name]
	st.deployment, st.Status, st.changeSet, st.updated = s.evaluate(name, body, nil), "UPDATE_COMPLETE", "", s.now()
	clear(st.sets)
}
