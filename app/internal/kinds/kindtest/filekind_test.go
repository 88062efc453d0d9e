package kindtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestFileKindConforms(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	suffix := Addition{
		Name: "-suffix",
		Step: func(string) (input, files map[string]string) {
			return map[string]string{"source": "a.txt", "value": "-suffix"}, map[string]string{"a.txt": "one"}
		},
		Exists: func(_ *testing.T, target engine.Target) bool {
			data, _ := os.ReadFile(filepath.Join(dir, target.Member))
			return string(data) == "one-suffix"
		},
	}
	Run(t, Fixture{
		Kind: FileKind(dir), Whole: true, Resource: suffix, Field: suffix,
		Step: func(_, value string) (input, files map[string]string) {
			return map[string]string{"source": "a.txt", "value": value[1:]}, map[string]string{"a.txt": value[:1] + "\n"}
		},
		Deployed: func(_ *testing.T, target engine.Target) string {
			data, _ := os.ReadFile(filepath.Join(dir, target.Instance, target.Member))
			return string(data)
		},
		Drift: func(t *testing.T, target engine.Target, value string) {
			t.Helper()
			if err := os.WriteFile(filepath.Join(dir, target.Member), []byte(value), 0o600); err != nil {
				t.Fatal(err)
			}
		},
	})
}
