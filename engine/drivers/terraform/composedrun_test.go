//go:build e2e || soak

package terraform

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/drivertest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// In these components, app reads net, and note reads app. edge reads net and runs after note.
var composedComponents = []string{
	`{"name":"net","dependsOn":[],"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"net"}]}]}`,
	`{"name":"app","dependsOn":[],"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"app","vars":{
		"names":["a"],"net":{"stackOutput":{"stack":"net","name":"cidr"}}}}]}]}`,
	`{"name":"note","dependsOn":[],"deploy":[{"phase":"Apply","steps":[{"kind":"drivertest-apply","vars":{
		"title":"apps","first":{"stackOutput":{"stack":"app","name":"apps.0"}}}}]}]}`,
	`{"name":"edge","dependsOn":["note"],"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"edge","vars":{
		"cidr":{"stackOutput":{"stack":"net","name":"cidr"}}}}]}]}`,
}

const edgeRoot = backend + `
variable "cidr" { type = string }
resource "terraform_data" "edge" { input = "edge of ${var.cidr}" }
output "edge" { value = terraform_data.edge.output }
`

// composedRun has the components of a run, and the outputs that they have applied so far.
type composedRun struct {
	*site

	components map[string]*project.Component
	outputs    map[string]map[string]digest.Value
}

func newComposedRun(s *site) (*composedRun, compose.Input) {
	s.t.Helper()
	r := &composedRun{site: s, components: map[string]*project.Component{}, outputs: map[string]map[string]digest.Value{}}
	in := compose.Input{
		Kinds:   map[string]compose.Ability{"terraform-apply": {Groups: true}, drivertest.Kind: {Previews: true}},
		Unknown: map[report.UnknownInput]bool{},
	}
	for _, text := range composedComponents {
		n, err := declare.Parse([]byte(text), "x.component.json")
		if err != nil {
			s.t.Fatal(err)
		}
		c, err := project.ParseComponent(n)
		if err != nil {
			s.t.Fatal(err)
		}
		r.components[c.Name] = c
		in.Components = append(in.Components, c)
		for _, read := range c.Reads() { // nothing was ever applied
			in.Unknown[report.UnknownInput{From: read.Component, Output: read.Output}] = true
		}
	}
	var err error
	in.Selection, err = graph.SelectChanges(in.Components, graph.Changes{Roots: []string{"net"}})
	if err != nil {
		s.t.Fatal(err)
	}
	return r, in
}

// resolve returns the variables of a component that have a value, and the reads that have none.
func (r *composedRun) resolve(name string) (map[string]digest.Value, []project.Read) {
	r.t.Helper()
	resolved, missing, err := project.Resolve(r.components[name].Steps()[0], project.Inputs{Outputs: r.outputs})
	if err != nil {
		r.t.Fatal(err)
	}
	vars := map[string]digest.Value{}
	for i, key := range resolved["vars"].Keys() {
		vars[key] = resolved["vars"].At(i)
	}
	return vars, missing
}

// group converts a group that package compose chose into the driver's target.
func (r *composedRun) group(g compose.Group) engine.GroupTarget {
	t := engine.GroupTarget{Group: g.ID, RunDir: shortDir(r.t)}
	for _, name := range g.Members {
		m := r.site.member(name, "")
		vars, missing := r.resolve(name)
		m.Target.Vars = vars
		for _, read := range missing {
			m.Reads = append(m.Reads, reads(read.Component, read.Output, read.Path[1:]...))
		}
		t.Members = append(t.Members, m)
	}
	return t
}

func (r *composedRun) keep(component string, outputs map[string]engine.Output) {
	r.outputs[component] = map[string]digest.Value{}
	for name, o := range outputs {
		r.outputs[component][name] = o.Value
	}
}

// If the driver refuses a member, the remaining ones are composed into a smaller group.
func TestARefusedMemberLeavesASmallerGroup(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/edge/main.tf"] = edgeRoot + "\nresource \"terraform_data\" \"where\" { input = path.cwd }\n"
	r, in := newComposedRun(newSite(t, files))
	in.Components = slices.DeleteFunc(in.Components, func(c *project.Component) bool { return c.Name == "note" || c.Name == "edge" })
	n, err := declare.Parse([]byte(strings.Replace(composedComponents[3], `["note"]`, `[]`, 1)), "edge.component.json")
	if err != nil {
		t.Fatal(err)
	}
	edge, err := project.ParseComponent(n)
	if err != nil {
		t.Fatal(err)
	}
	r.components["edge"] = edge
	in.Components = append(in.Components, edge)
	in.Selection, err = graph.SelectChanges(in.Components, graph.Changes{Roots: []string{"net"}})
	if err != nil {
		t.Fatal(err)
	}
	g := r.grouper()
	in.Refused = map[string]compose.Refusal{}
	var tried [][]string
	for {
		c, err := compose.Of(in)
		if err != nil || len(c.Groups) != 1 {
			t.Fatal(err, c.Groups)
		}
		tried = append(tried, c.Groups[0].Members)
		p, err := g.PlanGroup(context.Background(), r.group(c.Groups[0]), r.lines.add)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Fallbacks) == 0 {
			break
		}
		for _, f := range p.Fallbacks {
			in.Refused[f.Member] = compose.Refusal{Kind: f.Kind, Reason: f.Reason}
		}
	}
	if diff := cmp.Diff([][]string{{"net", "app", "edge"}, {"net", "app"}}, tried); diff != "" {
		t.Errorf("tried: %s", diff)
	}
	c, err := compose.Of(in)
	if err != nil || len(c.Fallbacks) != 1 || c.Fallbacks[0].Kind != report.FallbackConfig || !strings.Contains(c.Fallbacks[0].Reason, "path.cwd") {
		t.Errorf("fallbacks %+v, %v", c.Fallbacks, err)
	}
}
