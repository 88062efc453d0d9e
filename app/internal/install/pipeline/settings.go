package pipeline

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// settings are the user's additions to a job, in the forge's syntax.
type settings struct{ node *project.Node }

var (
	sections = []string{"plan", "record", "apply", "comment"}
	// merged are the keys that extend the generated job's own. The others are copied.
	merged = map[string]project.Kind{"steps": project.Array, "env": project.Object, "variables": project.Object, "permissions": project.Object}
	// reserved are the variables and permissions that generated jobs set.
	reserved = strings.Fields(`BASE_SHA PR_NUMBER GREEN_SHA GIT_DEPTH GITHUB_TOKEN CHANT_ENV CHANT_FORGE_TOKEN CHANT_IF_DUE CHANT_RESUME_KEY
		CHANT_PUSH_APP_ID CHANT_PUSH_APP_KEY actions checks contents issues pull-requests statuses`)
)

// SettingsFile is where the user adds to the jobs.
func (p *pipeline) SettingsFile() string { return p.InProject("chant.ci." + p.Env.Name + ".yml") }

// HasSettings reports whether that file exists.
func (p *pipeline) HasSettings() bool { return p.settings != nil }

func (p *pipeline) readSettings() error {
	name := p.SettingsFile()
	other := strings.TrimSuffix(name, "yml") + "yaml"
	if _, err := fs.Stat(p.Repository, other); err == nil {
		return errors.New(other + " would be ignored; rename it to " + name)
	}
	data, err := declare.ReadFile(p.Repository, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if p.GitLab() {
		data = markReferences(data)
	}
	top, err := declare.Parse(data, name)
	if err != nil {
		return err
	}
	problems := checkKeys(top, "", sections)
	p.settings = map[string]settings{}
	for _, section := range top.Fields {
		p.settings[section.Name] = settings{section.Value}
		problems = append(problems, checkKeys(section.Value, section.Name, p.forge().settings)...)
		for _, f := range section.Value.Fields {
			problems = append(problems, p.checkValue(f, section.Name+"."+f.Name)...)
		}
		p.checkVariables(section)
	}
	return problems.Err()
}

// checkVariables warns of input variables that the job would have, but not pass to Terraform.
func (p *pipeline) checkVariables(section project.Field) {
	variables := section.Value.Get(cmp.Or(when(p.GitLab(), "variables"), "env"))
	if variables == nil || variables.Get("CHANT_PASS_ENV") != nil {
		return
	}
	for _, v := range variables.Fields {
		passed := slices.ContainsFunc(p.Options.PassEnv, func(pattern string) bool {
			ok, _ := path.Match(pattern, v.Name)
			return ok
		})
		if strings.HasPrefix(v.Name, "TF_VAR_") && !passed {
			p.warn("%s:%d: Terraform does not get %s; regenerate with --pass-env 'default,TF_VAR_*'", p.SettingsFile(), v.Line, v.Name)
		}
	}
}

func checkKeys(n *project.Node, field string, known []string) (problems project.Problems) {
	next := "known here: " + strings.Join(known, ", ")
	if n.Kind != project.Object && n.Kind != project.Null {
		return project.Problems{{File: n.File, Line: n.Line, Field: field, Message: "must be an object", Next: next}}
	}
	for _, f := range n.Fields {
		if !slices.Contains(known, f.Name) {
			problems = append(problems, project.Problem{File: n.File, Line: f.Line, Field: when(field != "", field+".") + f.Name, Message: "unknown field", Next: next})
		}
	}
	return problems
}

func (p *pipeline) checkValue(f project.Field, field string) (problems project.Problems) {
	if f.Value.Kind == project.Null {
		return project.Problems{{File: f.Value.File, Line: f.Line, Field: field, Message: "has no value", Next: "set one, or remove the key"}}
	}
	if f.Name == "timeout-minutes" && f.Value.Kind != project.Number && !expression.MatchString(f.Value.Text) {
		return project.Problems{{File: f.Value.File, Line: f.Line, Field: field, Message: "must be a number", Next: "write it without quotes or a unit"}}
	}
	kind, ok := merged[f.Name]
	if !ok {
		return nil
	}
	if f.Value.Kind != kind {
		return project.Problems{{File: f.Value.File, Line: f.Line, Field: field, Message: "must be " + kind.String()}}
	}
	for _, entry := range f.Value.Fields {
		if slices.Contains(reserved, entry.Name) || entry.Name == "CHANT_REPORT_TOKEN" && p.Options.ReportURL != "" {
			problems = append(problems, project.Problem{File: f.Value.File, Line: entry.Line, Field: field, Message: entry.Name + " is set by the generated jobs", Next: "remove it"})
		}
	}
	return problems
}

// Has reports whether a key is set.
func (s settings) Has(key string) bool { return s.node.Get(key) != nil }

// Entries returns the content of a merged key as YAML.
func (s settings) Entries(key string) (string, error) { return encode(s.node.Get(key)) }

// Copied returns the keys that are not merged as YAML.
func (s settings) Copied() (string, error) {
	if s.node == nil {
		return "", nil
	}
	return encode(&project.Node{Kind: project.Object, Fields: slices.DeleteFunc(slices.Clone(s.node.Fields), func(f project.Field) bool {
		_, ok := merged[f.Name]
		return ok
	})})
}

func encode(n *project.Node) (string, error) {
	if n == nil || len(n.Items)+len(n.Fields) == 0 {
		return "", nil
	}
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	err := errors.Join(encoder.Encode(toYAML(n)), encoder.Close())
	return text.String(), err
}

func toYAML(n *project.Node) *yaml.Node {
	out := &yaml.Node{Kind: yaml.ScalarNode, Value: n.Text}
	switch n.Kind {
	case project.String:
		return stringNode(n.Text)
	case project.Bool:
		out.Value = strconv.FormatBool(n.Bool)
	case project.Array:
		out.Kind = yaml.SequenceNode
		for _, item := range n.Items {
			out.Content = append(out.Content, toYAML(item))
		}
		if len(n.Items) > 0 && n.Items[0].Text == referenceTag {
			out.Tag, out.Style, out.Content = referenceTag, yaml.FlowStyle, out.Content[1:]
		}
	case project.Object:
		out.Kind = yaml.MappingNode
		for _, f := range n.Fields {
			out.Content = append(out.Content, stringNode(f.Name), toYAML(f.Value))
		}
	}
	return out
}

// stringNode also quotes words such as "no", which are booleans to GitLab.
func stringNode(text string) *yaml.Node {
	n := &yaml.Node{}
	if err := n.Encode(text); err != nil {
		n.SetString(text)
	}
	return n
}
