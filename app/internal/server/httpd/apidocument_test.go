package httpd

import (
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-chi/chi/v5"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changelog"
)

type docSchema struct {
	Ref        string `yaml:"$ref"`
	Required   []string
	Enum       []string
	AllOf      []docSchema `yaml:"allOf"`
	Properties map[string]docSchema
}

type docResponse struct {
	Ref     string `yaml:"$ref"`
	Content map[string]struct{ Schema docSchema }
}

// document is the OpenAPI document. The schemas of its version 3.1 are JSON Schemas.
type document struct {
	Servers []struct{ URL string }
	Paths   map[string]map[string]struct {
		Parameters []docSchema
		Responses  map[string]docResponse
	}
	Components struct {
		Parameters map[string]struct{ Name, In string }
		Responses  map[string]docResponse
		Schemas    map[string]docSchema
	}

	compiler *jsonschema.Compiler
}

func nameOf(ref string) string { return ref[strings.LastIndexByte(ref, '/')+1:] }

func parseDocument(t *testing.T, text string) *document {
	t.Helper()
	d := &document{compiler: jsonschema.NewCompiler()}
	var tree map[string]any
	must(t, yaml.Unmarshal([]byte(text), d))
	must(t, yaml.Unmarshal([]byte(text), &tree))
	closeSchemas(tree)
	d.compiler.AssertFormat()
	must(t, d.compiler.AddResource("urn:openapi", tree))
	return d
}

// closeSchemas forbids undocumented fields. The document does not, so that a release can add one.
func closeSchemas(node map[string]any) {
	if _, found := node["$ref"]; found {
		node["unevaluatedProperties"] = false
	}
	for _, child := range node {
		if child, ok := child.(map[string]any); ok { // not the lists of allOf, whose parts have only some fields
			closeSchemas(child)
		}
	}
}

// validate checks a response of a GET route.
func (d *document) validate(route string, status int, body string) error {
	escape := strings.NewReplacer("/", "~1", "{", "%7B", "}", "%7D").Replace
	at := "#/paths/" + escape(route) + "/get/responses/" + strconv.Itoa(status)
	if ref := d.Paths[route]["get"].Responses[strconv.Itoa(status)].Ref; ref != "" {
		at = ref
	}
	schema, err := d.compiler.Compile("urn:openapi" + at + "/content/application~1json/schema")
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(body))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

func TestTheDocumentHasExactlyTheRoutesAndTheirParameters(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	var served, documented []string
	router, _ := s.server.Handler().(chi.Routes)
	must(t, chi.Walk(router, func(method, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if path, found := strings.CutPrefix(route, api.Prefix); found {
			served = append(served, strings.ToLower(method)+" "+path)
		}
		return nil
	}))
	for path, methods := range s.doc.Paths {
		for method, op := range methods {
			documented = append(documented, method+" "+path)
			if method != "get" {
				continue
			}
			var names []string
			for _, ref := range op.Parameters {
				if p := s.doc.Components.Parameters[nameOf(ref.Ref)]; p.In != "path" {
					names = append(names, p.Name)
				}
			}
			s.call(operatorToken, strings.Replace(path, "{id}", "1", 1)+"?other=1").want(t, http.StatusBadRequest, "takes ["+strings.Join(names, " ")+"]")
		}
	}
	slices.Sort(served)
	slices.Sort(documented)
	if !slices.Equal(served, documented) {
		t.Errorf("served: %q\ndocumented: %q", served, documented)
	}
	if got := s.doc.Servers[0].URL; got != apiURL+api.Prefix {
		t.Errorf("the server is %s", got)
	}
	if got := s.doc.Components.Schemas["RunStatus"].Enum; !slices.Equal(got, api.RunStatuses) {
		t.Errorf("the statuses of a run are %q", got)
	}
}

// Responses alone would not show an optional field that no test fills.
func TestTheDocumentHasExactlyTheFieldsOfEachType(t *testing.T) {
	t.Parallel()
	d := parseDocument(t, new(api.Options).Document())
	types := map[string]reflect.Type{
		"Repositories": reflect.TypeFor[api.Page[api.Repository]](), "Runs": reflect.TypeFor[api.Page[api.Run]](),
		"Gates": reflect.TypeFor[api.Page[api.Gate]](), "DriftChecks": reflect.TypeFor[api.Page[api.Drift]](),
	}
	for _, typ := range []reflect.Type{
		reflect.TypeFor[api.Repository](), reflect.TypeFor[api.RepositoryRef](), reflect.TypeFor[api.Place](), reflect.TypeFor[api.Pull](),
		reflect.TypeFor[api.Merge](), reflect.TypeFor[api.Root](), reflect.TypeFor[api.Roots](), reflect.TypeFor[api.Problem](),
		reflect.TypeFor[api.Run](), reflect.TypeFor[api.RunDetail](), reflect.TypeFor[api.Result](), reflect.TypeFor[api.Changes](),
		reflect.TypeFor[api.PullDetail](), reflect.TypeFor[api.PullEnv](), reflect.TypeFor[api.PullChanges](), reflect.TypeFor[api.Event](),
		reflect.TypeFor[api.Gate](), reflect.TypeFor[api.Drift](), reflect.TypeFor[api.Error](), reflect.TypeFor[api.Changed](), reflect.TypeFor[changelog.Counts](),
		reflect.TypeFor[api.Rules](), reflect.TypeFor[api.EnvRules](), reflect.TypeFor[api.Rule](),
	} {
		types[typ.Name()] = typ
	}
	for name, schema := range d.Components.Schemas {
		if schema.Enum != nil {
			continue
		}
		required := map[string]bool{}
		for _, field := range reflect.VisibleFields(types[name]) {
			if key, _, optional := strings.Cut(field.Tag.Get("json"), ","); !field.Anonymous {
				required[key] = !optional
			}
		}
		if got := d.fields(schema); !maps.Equal(got, required) {
			t.Errorf("%s is documented as %v, but is %v", name, got, required)
		}
	}
}

// fields says of each field whether it is required.
func (d *document) fields(schema docSchema) map[string]bool {
	required := map[string]bool{}
	for _, part := range schema.AllOf {
		maps.Copy(required, d.fields(d.Components.Schemas[nameOf(part.Ref)]))
	}
	for name := range schema.Properties {
		required[name] = slices.Contains(schema.Required, name)
	}
	return required
}

func TestValidationFindsWhatIsNotDocumented(t *testing.T) {
	t.Parallel()
	d := parseDocument(t, new(api.Options).Document())
	const valid = `{"items":[{"id":"1","forge":"f","name":"n"}]}`
	must(t, d.validate("/repositories", http.StatusOK, valid))
	for _, body := range []string{`{"items":[],"more":1}`, `{"items":null}`, `{"items":[{"id":"1"}]}`, strings.Replace(valid, `"id"`, `"more":1,"id"`, 1)} {
		if d.validate("/repositories", http.StatusOK, body) == nil {
			t.Errorf("%s is valid", body)
		}
	}
	if d.validate("/repositories", http.StatusTeapot, valid) == nil {
		t.Error("an undocumented status is valid")
	}
}
