package exec

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestMountPointBehindALinkIsRefused(t *testing.T) {
	t.Parallel()
	view := View{Tmp: t.TempDir(), ReadOnly: []string{"/tmp/run/plan"}}
	if _, err := tmpBind(view); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(t.TempDir(), filepath.Join(view.Tmp, "run")); err != nil {
		t.Fatal(err)
	}
	if _, err := tmpBind(view); err == nil {
		t.Error("the link was accepted")
	}
}

func TestAVisiblePathIsNotMountedAgain(t *testing.T) {
	t.Parallel()
	got := viewBinds(View{ReadOnly: []string{"/opt/x", "/usr/bin", "/opt/x", "/usr/src/app/in"}, ReadWrite: []string{"/usr/src/app"}})
	want := []string{"--ro-bind", "/opt/x", "/opt/x", "--bind", "/usr/src/app", "/usr/src/app", "--ro-bind", "/usr/src/app/in", "/usr/src/app/in"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
