package pipeline

import (
	"embed"
	"net/url"
	"path"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"
)

//go:embed templates
var templates embed.FS

// render executes a template. The delimiters are [[ and ]], since workflows use braces.
func (p *pipeline) render(name string) (string, error) {
	t := template.New("").Delims("[[", "]]")
	t.Funcs(template.FuncMap{
		"yaml": scalar, "shell": shellQuote, "indent": indent,
		"workflowID": func(file string) string { return url.PathEscape(path.Base(file)) },
		"install":    func(j job) (string, error) { return execute(t, "install", j) },
	})
	if _, err := t.ParseFS(templates, "templates/*"); err != nil {
		return "", err
	}
	return execute(t, name, p)
}

func execute[T job | *pipeline](t *template.Template, name string, data T) (string, error) {
	var text strings.Builder
	err := t.ExecuteTemplate(&text, name+".tmpl", data)
	return strings.TrimSpace(text.String()) + "\n", err
}

func scalar(line string) (string, error) {
	text, err := yaml.Marshal(line)
	return strings.TrimSuffix(string(text), "\n"), err
}

// indent starts each line of text on a new, indented line.
func indent(spaces int, text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString("\n" + when(line != "\n", strings.Repeat(" ", spaces)) + strings.TrimSuffix(line, "\n"))
	}
	return out.String()
}
