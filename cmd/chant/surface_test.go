//go:build e2e || soak

package main

import (
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/config"
)

func TestReleasedSurfaceStillExists(t *testing.T) {
	t.Parallel()
	parser, err := newParser(new(commands), io.Discard, io.Discard, func(int) {})
	if err != nil {
		t.Fatal(err)
	}
	now := append(commandSurface("chant", parser.Model.Node), settingSurface("setting ", reflect.TypeFor[config.Config]())...)
	for _, f := range config.Fields() {
		now = append(now, "setting "+f.Key+" $"+f.Env)
	}
	// testdata/released/generate runs this file in the source tree of the release.
	if path := os.Getenv("WRITE_SURFACE"); path != "" {
		if err := os.WriteFile(path, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, file := range []string{
		"testdata/released/surface.txt", "testdata/released/ec6d493/surface.txt", "testdata/released/7da1af66/surface.txt",
		"testdata/released/ff5245b1/surface.txt", "testdata/released/fe3da051/surface.txt", "testdata/released/8deae10d/surface.txt",
	} {
		released, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(strings.TrimSpace(string(released)), "\n") {
			if !slices.Contains(now, line) {
				t.Errorf("%s: %q was released and no longer exists", file, line)
			}
		}
	}
}

func commandSurface(path string, node *kong.Node) []string {
	lines := []string{path}
	for i := range node.Positional {
		lines = append(lines, path+strings.Repeat(" ARG", i+1))
	}
	for _, f := range node.Flags {
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			flag := path + " --" + name
			if !f.IsBool() {
				flag += "="
			}
			lines = append(lines, flag)
			for _, env := range f.Envs {
				lines = append(lines, flag+" $"+env)
			}
			if f.Enum != "" {
				for _, value := range f.EnumSlice() {
					lines = append(lines, flag+value)
				}
			}
		}
		if f.Short != 0 {
			lines = append(lines, path+" -"+string(f.Short))
		}
	}
	for _, child := range node.Children {
		for _, name := range append([]string{child.Name}, child.Aliases...) {
			lines = append(lines, commandSurface(path+" "+name, child)...)
		}
	}
	return lines
}

func settingSurface(prefix string, typ reflect.Type) (lines []string) {
	switch typ.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return settingSurface(prefix, typ.Elem())
	case reflect.Struct:
		for f := range typ.Fields() {
			if name, option, _ := strings.Cut(f.Tag.Get("yaml"), ","); option == "inline" {
				lines = append(lines, settingSurface(prefix, f.Type)...)
			} else if name != "" && name != "-" {
				lines = append(append(lines, prefix+name), settingSurface(prefix+name+".", f.Type)...)
			}
		}
	}
	return lines
}
