package jobs

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// supervisedIn returns the directories of the supervised applies in some folders of a run's directory.
func supervisedIn(runDir string, folders ...string) (steps []string) {
	for _, folder := range folders {
		started, _ := fs.Glob(os.DirFS(runDir), folder+"/*/apply") // the pattern is valid
		for _, step := range started {
			steps = append(steps, filepath.Join(runDir, step))
		}
	}
	return steps
}

func anyRunning(steps []string) bool {
	return slices.ContainsFunc(steps, func(step string) bool {
		status, err := exec.Recover(step)
		return err == nil && status.State == exec.Running
	})
}
