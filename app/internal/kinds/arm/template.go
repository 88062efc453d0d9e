package arm

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// withComments is added to a file's name to parse it as JSON with comments.
const withComments = ".chant.jsonc"

var stringOrComment = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|//[^\n]*|/\*.*?\*/`)

func parseFile(field string, files []rest.File) (*project.Node, error) {
	if len(files) != 1 || strings.Contains(path.Ext(files[0].Name), "bicep") {
		return nil, fmt.Errorf("%q must be one JSON file; compile Bicep with `bicep build` and commit the result", field)
	}
	// A string may span lines. Its line breaks move behind it, which keeps the line numbers.
	escape := strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`)
	text := stringOrComment.ReplaceAllStringFunc(string(files[0].Data), func(s string) string {
		if s[0] != '"' {
			return s
		}
		return escape.Replace(s) + strings.Repeat("\n", strings.Count(s, "\n"))
	})
	n, err := declare.Parse([]byte(text), files[0].Name+withComments)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), withComments, ""))
	}
	return n, nil
}

func checkTemplate(n *project.Node) error {
	switch schema := strings.ToLower(orEmpty(get(n, "$schema")).Text); {
	case schema != "" && !strings.Contains(schema, "/deploymenttemplate.json"):
		return at(n, errors.New(`"$schema" is not that of a resource group, and no other scope is supported; deploy this template with a command step, or use Terraform`))
	case orEmpty(get(n, "resources")).Kind != project.Array && !isSymbolic(n):
		return at(n, errors.New(`"resources" must be a list, or an object with "languageVersion": "2.0"`))
	}
	return nil
}

func (d *deployment) parse(src rest.Source, vars rest.Vars) error {
	root, err := parseFile("template", src.Files["template"])
	if err != nil {
		return err
	}
	d.root.node = root
	d.modular = isSymbolic(root)
	if err := checkTemplate(root); err != nil || src.Fields["parameters"] == "" {
		return err
	}
	file, err := parseFile("parameters", src.Files["parameters"])
	d.parameters = cmp.Or(get(file, "parameters"), file)
	if err != nil {
		return err
	}
	if d.parameters.Kind != project.Object {
		return at(d.parameters, errors.New(`write the parameters as {"parameters": {"NAME": {"value": ...}}}`))
	}
	for _, f := range d.parameters.Fields {
		switch declared, variable := get(get(root, "parameters"), f.Name), get(f.Value, "credential"); {
		case declared == nil || (get(f.Value, "value") == nil) == (variable == nil):
			return at(f.Value, fmt.Errorf(`%s must be a parameter of the template, with either a "value" or a "credential" that names a variable; Key Vault references are not supported`, f.Name))
		case variable == nil:
		case !strings.EqualFold(orEmpty(get(d.root.resolve(declared), "type")).Text, "securestring"):
			return at(declared, fmt.Errorf("%s comes from a credential; give it the type securestring", f.Name))
		default:
			d.supplied[strings.ToLower(f.Name)] = vars[variable.Text]
		}
	}
	return nil
}
