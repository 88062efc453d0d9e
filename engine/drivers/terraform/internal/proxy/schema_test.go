package proxy

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func entry(name string) message { return message{}.with(1, message(name)).with(2, message("schema")) }

func flag(number protowire.Number) message {
	return append(protowire.AppendTag(nil, number, protowire.VarintType), 1)
}

func TestOnlyRemovesUnusedTypesAndNothingElse(t *testing.T) {
	t.Parallel()
	others := message{}.with(1, message("provider")).with(7, entry("function")).with(8, entry("ephemeral")).with(99, entry("future"))
	used := message{}.with(2, entry("a")).with(3, entry("a")).with(3, entry("data")).with(9, entry("a"))
	unused := message{}.with(2, entry("b")).with(3, entry("b")).with(9, entry("b"))
	whole := Schema{types: slices.Concat(others, unused, used), identities: message{}.with(1, entry("b")).with(1, entry("a"))}
	before := whole.Encode()
	got, names := whole.Only(map[string]bool{"a": true, "data": true, "word": true})
	want := Schema{types: slices.Concat(others, used), identities: message{}.with(1, entry("a"))}
	if !reflect.DeepEqual(got, want) || !slices.Equal(names, []string{"a", "data"}) || !bytes.Equal(before, whole.Encode()) {
		t.Errorf("got %q with %q, want %q", got.Encode(), names, want.Encode())
	}
}

func TestStoredSchemas(t *testing.T) {
	t.Parallel()
	for _, identities := range []message{nil, {}, message{}.with(1, entry("a"))} {
		s, _ := Schema{protocol: 6, types: message{}.with(2, entry("a")), identities: identities}.Only(map[string]bool{"a": true})
		data := s.Encode()
		if got, err := Decode(data); err != nil || !reflect.DeepEqual(got, s) || (got.identities == nil) != (identities == nil) {
			t.Errorf("got %#v, %v, want %#v", got, err, s)
		}
		for i := range data {
			changed := slices.Clone(data)
			changed[i]++
			_, short := Decode(data[:i])
			if _, err := Decode(changed); err == nil || short == nil {
				t.Errorf("damage at byte %d was accepted", i)
			}
		}
	}
}

func TestSchemasThatMayDependOnTheEnvironment(t *testing.T) {
	t.Parallel()
	setting := func(attribute message) message {
		return message{}.with(1, message{}.with(2, message{}.with(2, attribute).with(2, flag(5))))
	}
	for name, s := range map[string]Schema{
		"optional":            {types: setting(flag(5))},
		"required":            {types: setting(flag(4))},
		"diagnostic":          {types: message{}.with(4, flag(1))},
		"identity diagnostic": {identities: message{}.with(2, flag(1))},
	} {
		if got := s.Stable(); got != (name == "optional") {
			t.Errorf("%s: stable is %t", name, got)
		}
	}
}

func TestProgramIsTheOneThatTerraformStarts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"google-beta_v1", "google_v1", "google_v2", "null"} {
		if err := os.WriteFile(filepath.Join(dir, programPrefix+name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"google": "google_v1", "null": "null", "goo": ""} {
		if got, err := Program(dir, name); (err != nil) != (want == "") || err == nil && got != filepath.Join(dir, programPrefix+want) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}
