package testenv

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// FindChant returns the program that $TEST_CHANT names, which make sets. Otherwise it builds bin/chant.
func FindChant() (string, error) { return buildChant() }

// Chant is FindChant for a test.
func Chant(t testing.TB) string {
	t.Helper()
	program, err := FindChant()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

var buildChant = sync.OnceValues(func() (string, error) {
	if program := os.Getenv("TEST_CHANT"); program != "" {
		_, err := os.Stat(program) // also makes go test discard a cached result when the program changes
		return program, err
	}
	program := filepath.Join(moduleDir(), "bin", "chant")
	build := exec.CommandContext(context.Background(), "go", "build", "-ldflags=-s -w", "-o", program, "github.com/chant-bot/chant/cmd/chant")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building chant: %w\n%s", err, out)
	}
	return program, nil
})
