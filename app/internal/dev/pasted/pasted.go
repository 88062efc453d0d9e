// Package pasted follows the advice of a message as a person would, for tests of the blocks in package snippet.
package pasted

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

var advice = regexp.MustCompile(`add to (\S+): (\{\S+\})`)

// Follow adds each one-line block of a text to the file that it names below dir, and returns how many there were.
func Follow(t *testing.T, dir, text string) int {
	t.Helper()
	all := advice.FindAllStringSubmatch(text, -1)
	for _, m := range all {
		file := filepath.Join(dir, m[1])
		old, err := os.ReadFile(file)
		if os.IsNotExist(err) {
			old = []byte("{}")
		}
		merged := merge(parse(t, string(old), m[1]), parse(t, m[2], "block.json"))
		write(t, file, encode(merged))
	}
	return len(all)
}

// Server appends a block to the text of a server's configuration, and loads the result.
func Server(t *testing.T, text, block string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "server.yaml")
	write(t, file, text+"\n"+block+"\n")
	c, err := config.Load(config.ServerSource{Source: config.Source{Path: file}})
	if err != nil {
		t.Fatalf("%v\nwith the block:\n%s", err, block)
	}
	return c
}

// Minimal is a server's configuration that serves acme/infra and acme/dns.
const Minimal = "externalUrl: https://chant.example.com\nrepositories: [acme/infra, acme/dns]\ngithub: {token: t, webhookSecrets: [s]}"

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, text, name string) *project.Node {
	t.Helper()
	n, err := declare.Parse([]byte(text), name)
	if err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return n
}

// merge joins objects by key, and the items of lists by name.
func merge(old, added *project.Node) *project.Node {
	if added.Kind != project.Object && added.Kind != project.Array {
		return added
	}
	for _, f := range added.Fields {
		if i := slices.IndexFunc(old.Fields, func(other project.Field) bool { return other.Name == f.Name }); i >= 0 {
			old.Fields[i].Value = merge(old.Fields[i].Value, f.Value)
		} else {
			old.Fields = append(old.Fields, f)
		}
	}
	for _, item := range added.Items {
		if i := slices.IndexFunc(old.Items, func(other *project.Node) bool { return nameOf(other) == nameOf(item) }); i >= 0 {
			old.Items[i] = merge(old.Items[i], item)
		} else {
			old.Items = append(old.Items, item)
		}
	}
	return old
}

func nameOf(n *project.Node) string {
	if name := n.Get("name"); name != nil {
		return name.Text
	}
	return encode(n)
}

func encode(n *project.Node) string {
	var parts []string
	for _, f := range n.Fields {
		parts = append(parts, quote(f.Name)+": "+encode(f.Value))
	}
	for _, item := range n.Items {
		parts = append(parts, encode(item))
	}
	switch n.Kind {
	case project.Object:
		return "{" + strings.Join(parts, ", ") + "}"
	case project.Array:
		return "[" + strings.Join(parts, ", ") + "]"
	case project.String:
		return quote(n.Text)
	case project.Bool:
		return strconv.FormatBool(n.Bool)
	default:
		return n.Text
	}
}

func quote(s string) string {
	text, _ := json.Marshal(s) //nolint:errchkjson // a string always encodes
	return string(text)
}
