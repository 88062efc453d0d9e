//go:build e2e || soak

package main

import (
	"cmp"
	"encoding"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/app/config"
)

const generated = "<!-- Generated from the program's help texts by `make goldens`. -->\n\n"

func TestReferencePagesAreCurrent(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{"../../docs/reference/commands.md": commandReference(t), "../../docs/reference/settings.md": settingReference(t)} {
		if *update {
			if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(file); err != nil || string(got) != want {
			t.Errorf("%s is not current (%v); run make goldens", file, err)
		}
	}
}

func tableRow(cells ...string) string {
	escape := strings.NewReplacer("|", `\|`, "\n", " ")
	for i := range cells {
		cells[i] = escape.Replace(cells[i])
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

// asText keeps Markdown from reading a help text's placeholders and globs as markup.
func asText(help string) string {
	return strings.NewReplacer("<", "&lt;", "*", `\*`).Replace(help)
}

func asCode(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

func flagItem(name, help string) string { return "- " + asCode(name) + ": " + help + "\n" }

func flagRow(f *kong.Flag) string {
	name, help := "--"+f.Name, asText(f.Help)
	if !f.IsBool() {
		name += " " + cmp.Or(f.PlaceHolder, strings.ToUpper(f.Name))
	}
	if f.Required && !strings.Contains(help, "Required") {
		help += " Required."
	}
	if f.Default != "" && !strings.Contains(help, "Default") {
		help += " Default: " + asCode(f.Default) + "."
	}
	if len(f.Envs) > 0 {
		help += " Variable: " + asCode(strings.Join(f.Envs, "`, `")) + "."
	}
	return flagItem(name, help)
}

func flagRows(flags []*kong.Flag) (rows []string) {
	for _, f := range flags {
		if !f.Hidden && f.Name != "help" {
			rows = append(rows, flagRow(f))
		}
	}
	return rows
}

func commandReference(t *testing.T) string {
	t.Helper()
	parser, err := newParser(&commands{}, io.Discard, io.Discard, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	var runOptions struct{ cli.RunOptions }
	shared := flagRows(kong.Must(&runOptions).Model.Flags)
	sections := []flagSection{{"the [run flags](#run-flags)", shared}}
	var pages strings.Builder
	group := ""
	for _, command := range parser.Model.Leaves(true) {
		if title := command.ClosestGroup().Title; title != group {
			group = title
			fmt.Fprintf(&pages, "\n## %s\n", title)
		}
		name := command.FullPath()
		fmt.Fprintf(&pages, "\n### %s\n\n%s\n", name, asText(command.Help))
		var rows []string
		for _, arg := range command.Positional {
			rows = append(rows, flagItem(arg.Summary(), asText(arg.Help)))
		}
		rows = append(rows, flagRows(slices.Concat(command.AllFlags(true)...))...)
		own, links := splitRepeated(rows, sections)
		if len(links) > 0 {
			pages.WriteString("It takes " + strings.Join(links, "; ") + ".\n")
		}
		if len(own) > 0 {
			pages.WriteString("\n" + strings.Join(own, ""))
		}
		sections = append(sections, flagSection{fmt.Sprintf("[`%s`](#%s)", strings.TrimPrefix(name, "chant "), strings.ReplaceAll(name, " ", "-")), rows})
	}
	return generated + "# Commands\n\n" + strings.SplitN(description, "\n\n", 2)[1] +
		"\nCommands written in pull requests are in [comments](comments.md).\n" +
		"\n## Run flags\n\nCommands that plan or apply share these.\n\n" + strings.Join(shared, "") + pages.String()
}

// flagSection is a part of the page that later commands can refer to.
type flagSection struct {
	link string
	rows []string
}

// splitRepeated replaces the rows that earlier sections have with links. The first section is the run flags.
func splitRepeated(rows []string, earlier []flagSection) (own, links []string) {
	for _, s := range earlier {
		if len(rows) > 3 && slices.Equal(rows, s.rows) {
			return nil, []string{"the arguments and flags of " + s.link}
		}
	}
	own = slices.Clone(rows)
	for i, s := range earlier {
		var names []string
		own = slices.DeleteFunc(own, func(row string) bool {
			repeated := slices.Contains(s.rows, row)
			if repeated {
				names = append(names, asCode(strings.Trim(strings.Fields(row)[1], "`:")))
			}
			return repeated
		})
		if i == 0 && len(names) == len(s.rows) {
			links = append(links, s.link)
		} else if len(names) > 0 {
			links = append(links, strings.Join(names, ", ")+" as in "+s.link)
		}
	}
	return own, links
}

func settingReference(t *testing.T) string {
	t.Helper()
	variables := map[string]string{}
	for _, f := range config.Fields() {
		variables[f.Key] = f.Env
	}
	var rows strings.Builder
	var walk func(prefix string, v reflect.Value)
	walk = func(prefix string, v reflect.Value) {
		for field, value := range v.Fields() {
			key := prefix + field.Tag.Get("yaml")
			if key == prefix {
				continue
			}
			switch {
			case field.Tag.Get("help") == "":
				t.Errorf("setting %s has no help text", key)
			case key == "otherForges":
				rows.WriteString(tableRow(asCode(key+".KIND[]"), "", "", field.Tag.Get("help")+" KIND is `github`, `gitlab` or `forgejo`, and each entry has its settings."))
			case field.Type == reflect.TypeFor[config.Forge]() && key != "github":
				variable := strings.TrimSuffix(variables[key+".token"], "TOKEN") + "*"
				rows.WriteString(tableRow(asCode(key+".*"), asCode(variable), asCode(value.FieldByName("WebURL").String()), field.Tag.Get("help")+" It has the settings of `github`, except those of the App."))
			case key == "credentials[].apply":
				rows.WriteString(tableRow(asCode(key+".*"), "", "", "The same settings as `plan`, for approved applies."))
			case isSection(field.Type):
				walk(key+".", value)
			case field.Type.Kind() == reflect.Slice && isSection(field.Type.Elem()):
				walk(key+"[].", reflect.New(field.Type.Elem()).Elem())
			default:
				preset := ""
				if !value.IsZero() {
					preset = fmt.Sprint(value)
				}
				rows.WriteString(tableRow(asCode(key), asCode(variables[key]), asCode(preset), asText(field.Tag.Get("help"))))
			}
		}
	}
	walk("", reflect.ValueOf(config.Default()))
	return generated + `# Server settings

These are the settings of ` + "`chant serve`" + `. [chant.example.yaml](chant.example.yaml) shows them as a file, and
[the declaration](declaration.md) has those of a repository.

` + "`--set KEY=VALUE`" + ` overrides a variable, which overrides the file. Lists are separated by commas in both.
A secret is a literal value, ` + "`file:PATH` or `env:NAME`. Unknown keys and unknown `CHANT_` variables are errors.\n`chant config print`" + ` shows the result without secrets.

| Key | Variable | Default | Meaning |
|---|---|---|---|
` + rows.String()
}

func isSection(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && !reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}
