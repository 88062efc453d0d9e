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

	Status, Role                           string
	Protected                              bool // from termination
	parent                                 string
	children                               map[string]*Stack
	id, created, updated, changeSet, token string
	sets                                   map[string]*changeSet
	pending                                *deployment
	events                                 []string
}

type changeSet struct {
	deployment

	id, created, role string
	stack             *Stack
	polled            bool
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
	st := cmp.Or(s.byID[form.Get("StackName")], s.Stacks[name])
	switch {
	case action == "CreateChangeSet":
		return s.createChangeSet(name, form)
	case s.childSets[form.Get("ChangeSetName")] != nil:
		return s.childSets[form.Get("ChangeSetName")].read(action, form)
	case name != "" && st == nil:
		return "", invalid + "Stack with id " + name + " does not exist"
	case form.Has("ChangeSetName"):
		return s.serveChangeSet(action, form)
	case st == nil:
		return s.serveList(action, form)
	}
	switch action {
	case "DescribeStacks":
		result = list("Stacks", tags("StackId", st.id, "StackStatus", st.Status, "ChangeSetId", st.changeSet, "LastUpdatedTime", st.updated,
			"RoleARN", st.Role, "ParentId", st.parent, "EnableTerminationProtection", strconv.FormatBool(st.Protected))+list("Parameters", st.parameters...)+list("Outputs", st.outputs...))
		switch {
		case s.Paused:
		case st.pending != nil:
			s.finish(st)
		case st.Status == deleting:
			s.finishDeletion(st)
		}
	case "ListStackResources":
		result = page(form, "StackResourceSummaries", st.summaries())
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
		failure = s.deleteStack(st, form)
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
	st := cmp.Or(s.Stacks[name], s.newStack(name))
	setName, given := form.Get("ChangeSetName"), map[string]string{}
	for key := range form {
		if prefix, ok := strings.CutSuffix(key, ".ParameterKey"); ok {
			given[form.Get(key)] = form.Get(prefix + ".ParameterValue")
			if form.Get(prefix+".UsePreviousValue") == "true" {
				given[form.Get(key)] = st.given[form.Get(key)]
				if st.Status == review {
					return "", invalid + "UsePreviousValue is not allowed for a new stack"
				}
			}
		}
	}
	d := s.evaluate(name, cmp.Or(form.Get("TemplateBody"), s.Objects[form.Get("TemplateURL")]), given, false)
	switch {
	case (form.Get("ChangeSetType") == "CREATE") != (st.Status == review) || !st.updatable():
		return "", invalid + "Stack:" + st.id + " is in " + st.Status + " state and can not be updated."
	case st.sets[setName] != nil:
		return "", "AlreadyExistsException: ChangeSet " + setName + " already exists"
	case len(form.Get("TemplateBody")) > 51200:
		return "", invalid + "Member must have length less than or equal to 51200"
	case d.rejected != "":
		return "", invalid + d.rejected
	case strings.HasSuffix(cmp.Or(form.Get("RoleARN"), st.Role), "/deleted"):
		return "", invalid + "Role is invalid or cannot be assumed"
	}
	set := &changeSet{deployment: d, id: s.arn("changeSet", setName), created: s.now(), role: form.Get("RoleARN"), stack: st}
	if set.role != "" {
		s.Passed = append(s.Passed, set.role)
	}
	if form.Get("IncludeNestedStacks") == "true" {
		s.nestSets(set)
	}
	if set.failed == "" && set.isEmpty() {
		set.failed = noChanges
	}
	s.Stacks[name] = st
	s.byID[st.id] = st
	st.sets[setName] = set
	return tags("Id", set.id, "StackId", st.id), ""
}

func (set *changeSet) isEmpty() bool {
	return len(set.changes(set.stack.deployment, false)) == 0 && slices.Equal(set.outputs, set.stack.outputs) && slices.Equal(set.parameters, set.stack.parameters)
}

func (set *changeSet) read(action string, form url.Values) (result, failure string) {
	about := tags("StackId", set.stack.id) + list("Parameters", set.parameters...)
	switch {
	case action == "DescribeEvents":
		return page(form, "OperationEvents", append([]string{tags("EventType", "STACK_EVENT", "OperationStatus", "FAILED")}, set.validations...)), ""
	case action == "GetTemplate":
		return set.template(form), ""
	case action != "DescribeChangeSet":
		return "", "InvalidChangeSetStatus: Only executable from the root change set."
	case !set.polled:
		return tags("Status", "CREATE_IN_PROGRESS"), ""
	case set.failed != "":
		return about + tags("Status", "FAILED", "StatusReason", set.failed), ""
	}
	return about + tags("Status", "CREATE_COMPLETE") + page(form, "Changes", set.changes(set.stack.deployment, form.Get("IncludePropertyValues") == "true")), ""
}

func (s *State) serveChangeSet(action string, form url.Values) (result, failure string) {
	name := nameIn(form.Get("ChangeSetName"))
	for _, st := range s.Stacks {
		set := st.sets[name]
		if set == nil {
			continue
		}
		switch {
		case action != "DeleteChangeSet" && action != "ExecuteChangeSet":
			result, failure = set.read(action, form)
		case action == "DeleteChangeSet" && set.polled:
			delete(st.sets, name)
		case !set.polled || set.failed != "":
			failure = "InvalidChangeSetStatus: the change set cannot be used in its current status"
		default:
			st.Status = map[bool]string{true: "CREATE_IN_PROGRESS", false: "UPDATE_IN_PROGRESS"}[st.Status == review]
			st.pending, st.changeSet, st.token, st.updated = &set.deployment, set.id, form.Get("ClientRequestToken"), s.now()
			st.Role = cmp.Or(set.role, st.Role)
			clear(st.sets)
		}
		set.polled = true
		return result, failure
	}
	return "", "ChangeSetNotFound: ChangeSet [" + name + "] does not exist"
}

// Update replaces a stack's template, as another tool would.
func (s *State) Update(name, body string) {
	st := s.Stacks[name]
	st.deployment, st.Status, st.changeSet, st.updated = s.evaluate(name, body, nil, true), "UPDATE_COMPLETE", "", s.now()
	clear(st.sets)
}
