package exercise

import (
	"fmt"
	"regexp"
)

const (
	envName       = "exercise"
	workspaceFile = "chant.workspace.json"
	configFile    = "chant.config.json"
	rootDir       = "exercise"
	rootFile      = rootDir + "/main.tf"
)

const workspaceText = `{
  "name": "chant-doctor-exercise",
  "schema": 1,
  "x-bot": {
    "greenOnMerge": true,
    "plan": {"trustedBots": [%q]},
    "envs": [
      {"name": "exercise", "branch": %q, "applyOnMerge": true, "applyBy": "root", "approveOnReview": true, "blockMerge": true}
    ]
  }
}
`

const configText = `{"terraform": {"plainRoots": true, "roots": {"exercise": {"dir": "exercise"}}}}
`

// rootText is the Terraform root of the exercise. Its backend, inmem, needs no credentials and no writable path.
const rootText = `# Written by chant doctor --exercise. It creates nothing, and its state is discarded.
terraform {
  backend "inmem" {}
}

resource "terraform_data" "exercise" {
  input = "run-%s"
}
`

var runID = regexp.MustCompile(`"run-[a-z2-7]*"`)

func declarationFiles(login, branch string) map[string][]byte {
	return map[string][]byte{workspaceFile: fmt.Appendf(nil, workspaceText, login, branch)}
}

func rootFiles(id string) map[string][]byte {
	return map[string][]byte{configFile: []byte(configText), rootFile: fmt.Appendf(nil, rootText, id)}
}
