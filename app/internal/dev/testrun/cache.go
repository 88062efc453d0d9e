package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// setting matches the variables that init functions, TestMain or child processes read.
var setting = regexp.MustCompile(`^(PATH=|HOME=|TMPDIR=|GORACE=|RAPID_|TEST_|CHANT_|GIT_|TF_|PG)`)

// cacheFlag returns the flag that decides when go test may reuse a result.
func cacheFlag(suite string) string {
	// The slow suites build chant and fetch packages, and go test sees neither.
	if os.Getenv("CI") == "true" || suite != "test" && suite != "race" {
		return "-count=1"
	}
	// No test has this name. The flag only puts the fingerprint into every cache key.
	return "-skip=^" + fingerprint() + "$"
}

// fingerprint covers what go test does not track: the user, the settings and the installed programs.
func fingerprint() string {
	h := sha256.New()
	settings := slices.DeleteFunc(os.Environ(), func(v string) bool { return !setting.MatchString(v) })
	slices.Sort(settings)
	fmt.Fprintln(h, os.Geteuid(), settings)
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), filepath.Join(testenv.Dir(), "bin"), "/usr/lib/postgresql/*/bin") {
		programs, _ := filepath.Glob(filepath.Join(dir, "*"))
		for _, program := range programs {
			if info, err := os.Stat(program); err == nil {
				fmt.Fprintln(h, program, info.Size(), info.Mode(), info.ModTime().UnixNano())
			}
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}
