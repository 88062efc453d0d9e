package declare

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// mergeBackendFiles reads each root's backendFiles into its BackendConfig, so that whatever
// compares or passes backend settings sees all of them.
func (l *loader) mergeBackendFiles(dir string, config *project.Config) error {
	if config == nil || config.Terraform == nil {
		return nil
	}
	for name, root := range config.Terraform.Roots {
		if len(root.BackendFiles) == 0 {
			continue
		}
		merged := map[string]string{}
		for _, file := range root.BackendFiles {
			settings, err := l.backendFile(root, path.Join(dir, root.Dir, file))
			if err := l.note(err, project.CodeConfigInvalid); err != nil {
				return err
			}
			maps.Copy(merged, settings)
		}
		maps.Copy(merged, root.BackendConfig)
		root.BackendConfig = merged
		config.Terraform.Roots[name] = root
	}
	return nil
}

func (l *loader) backendFile(root project.Root, file string) (map[string]string, error) {
	if fs.ValidPath(file) {
		if data, ok, err := l.readUpTo(file, maxBackendBytes); err != nil {
			return nil, err
		} else if ok {
			return ParseBackendFile(data, file)
		}
	}
	return nil, project.Problems{{
		Code: project.CodeConfigInvalid, File: root.File, Line: root.Line, Field: root.Field() + ".backendFiles",
		Message: fmt.Sprintf("%q is not a file of the checkout", file), Next: "commit it, or correct the path",
	}}
}

// ParseBackendFile reads a file for init -backend-config as KEY=VALUE settings. Its errors
// quote no value.
func ParseBackendFile(data []byte, file string) (map[string]string, error) {
	body, diags := tffiles.Parse(file, UTF8(data))
	if diags.HasErrors() {
		return nil, backendFault(file, diags)
	}
	attributes, diags := body.JustAttributes()
	settings := map[string]string{}
	for name, a := range attributes {
		value, more := tffiles.Value(a.Expr)
		if diags = append(diags, more...); more.HasErrors() || value.IsNull() {
			continue
		}
		if text, err := convert.Convert(value, cty.String); err == nil {
			settings[name] = text.AsString()
		} else if text, err := ctyjson.Marshal(value, value.Type()); err == nil { // init reads it as an expression
			settings[name] = strings.NewReplacer("${", "$${", "%{", "%%{").Replace(string(text))
		}
	}
	if diags.HasErrors() {
		return nil, backendFault(file, diags)
	}
	return settings, nil
}

func backendFault(file string, diags hcl.Diagnostics) error {
	first, _ := errors.AsType[*hcl.Diagnostic](diags.Errs()[0])
	line := 0
	if first.Subject != nil {
		line = first.Subject.Start.Line
	}
	return unparseable(file, line, `write settings such as key = "value", without blocks or variables`, "%s", first.Summary)
}
