// Package schemas holds the JSON Schemas of the files that users write and the documents that
// chant prints. They are for editors and other tools; chant's own parsers do not use them.
package schemas

import (
	"embed"
	"fmt"
	"slices"
	"strings"
)

//go:embed *.schema.json
var files embed.FS

// Names lists the schemas.
var Names = []string{"workspace", "config", "component", "op", "trust", "server", "change-set", "plan-summary"}

// Get returns a schema's JSON.
func Get(name string) ([]byte, error) {
	switch {
	case !slices.Contains(Names, name):
		return nil, fmt.Errorf("there is no schema %q; use one of %s", name, strings.Join(Names, ", "))
	case name == "server":
		return server()
	}
	return files.ReadFile(name + ".schema.json")
}
