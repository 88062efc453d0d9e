//go:build soak

package terraform

import (
	"os"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

func TestOnlyInitsThatMayDownloadWaitForEachOther(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"only the built-in provider": {files: map[string]string{"r/main.tf": netRoot}, want: false},
		"a provider in a module": {
			files: map[string]string{"r/main.tf": "module \"m\" {\n  source = \"./m\"\n}\n", "r/m/x.tf": "resource \"aws_vpc\" \"v\" {}\n"},
			want:  true,
		},
		"a module from elsewhere": {files: map[string]string{"r/main.tf": "module \"m\" {\n  source = \"a/b/c\"\n}\n"}, want: true},
		"required providers":      {files: map[string]string{"r/main.tf": "terraform {\n  required_providers {}\n}\n"}, want: true},
		"JSON":                    {files: map[string]string{"r/main.tf.json": `{"resource": {"aws_vpc": {"v": {}}}}`}, want: true},
		"what does not parse":     {files: map[string]string{"r/main.tf": "resource {{"}, want: false}, // init fails first
		"a lock file, not cached": {files: map[string]string{"r/main.tf": "provider \"aws\" {}\n", "r/.terraform.lock.hcl": awsLock}, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &site{t: t, checkout: t.TempDir()}
			s.write(s.checkout, tc.files)
			tree, err := os.OpenRoot(s.checkout)
			if err != nil {
				t.Fatal(err)
			}
			defer tree.Close()
			in := installer.New(Config{CacheDir: t.TempDir()}.installer(), &sandbox.Runner{Tree: tree, Base: tree, Rel: "r"})
			if err := in.LoadPins(); err != nil {
				t.Fatal(err)
			}
			if got := in.MayDownload(); got != tc.want {
				t.Errorf("got %v, want %v", got, tc.want)
			}
		})
	}
}
