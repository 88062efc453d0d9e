package sandbox

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyProgramsOnPathAreShown(t *testing.T) {
	top := realTempDir(t)
	t.Setenv("HOME", top+"/home")
	for file := range strings.FieldsSeq("home/.cargo/bin/a home/.cargo/lib/a home/.cargo/credentials tools/run tools/secret clone/.git/config state/bin/a") {
		file = filepath.Join(top, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, nil, 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Symlink(top+"/tools/run", top+"/home/.cargo/bin/run"), os.Symlink(top+"/state/bin/a", top+"/home/.cargo/bin/key")); err != nil {
		t.Fatal(err)
	}
	path := strings.ReplaceAll("/usr/bin:.::/:@/home:@/clone:@/state/bin:@/missing:@/home/.cargo/bin/:", "@", top) + os.TempDir()
	p := (&Config{Path: path, StateDir: top + "/state"}).findPrograms()
	got := strings.ReplaceAll(strings.Join(p.path, ":")+" "+strings.Join(p.files, " "), top, "")
	if want := "/usr/bin:/home/.cargo/bin /home/.cargo/bin /home/.cargo/lib /tools/run"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func realTempDir(t *testing.T) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
