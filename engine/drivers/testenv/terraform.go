package testenv

import (
	"os"
	"path/filepath"
	"testing"
)

// TerraformPath is where make installs a further release of Terraform: "1.15" or "newest".
func TerraformPath(release string) string {
	return filepath.Join(Dir(), "env", "terraform-"+release, "bin", "terraform")
}

// Terraform is TerraformPath for a test, which is Missing without the release.
func Terraform(t testing.TB, release string) string {
	t.Helper()
	if _, err := os.Stat(TerraformPath(release)); err != nil {
		Missing(t, "Terraform "+release+" is missing: "+condaHint)
	}
	return TerraformPath(release)
}
