package scaffold

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/cifiles"
)

// toolFiles has the tools that apply, by their settings file without its extension.
var toolFiles = map[string]string{
	"atlantis": "Atlantis", "digger": "Digger", ".terrateam/config": "Terrateam", ".spacelift/config": "Spacelift", "env0": "env0",
}

// otherCI has the CI systems whose jobs init cannot list, by their file.
var otherCI = map[string]string{
	".circleci/config.yml": "CircleCI", "Jenkinsfile": "Jenkins", ".drone.yml": "Drone", ".woodpecker.yml": "Woodpecker", ".woodpecker.yaml": "Woodpecker",
	"azure-pipelines.yml": "Azure Pipelines", ".buildkite/pipeline.yml": "Buildkite", ".travis.yml": "Travis CI", "buildspec.yml": "CodeBuild", "cloudbuild.yaml": "Cloud Build",
}

// taskRunners is by the lower-case name or extension of a file.
var taskRunners = map[string]string{
	"makefile": "make", "gnumakefile": "make", ".mk": "make", "justfile": "just", "taskfile.yml": "task", "taskfile.yaml": "task",
	"package.json": "npm",
}

var (
	wrapperFile   = regexp.MustCompile(`\.(sh|bash|ps1|envrc)$|(^|/)(bin|scripts?)/[^./]+$|(^|/)(tf|tfw|run|deploy)$|` + forgeWorkflow.String())
	forgeWorkflow = regexp.MustCompile(`^\.(github|gitea|forgejo|gitlab).*\.ya?ml$`)
	// pipelineFile matches the files of CI systems that can have any name or place.
	pipelineFile = regexp.MustCompile(`(?i)jenkinsfile|(pipeline|buildspec|cloudbuild|\.(buildkite|circleci|woodpecker|semaphore|harness|tekton)/).*\.ya?ml$`)
	commentLine  = regexp.MustCompile(`(?m)^\s*#.*`)
	// engineUse matches a call of a program, or a variable that is set to it.
	engineUse       = regexp.MustCompile(`(?m)\b(terraform|tofu)(?: +-\S+)* +(?:init|plan|apply|"?\$)|= *"?(terraform|tofu)"?\s*$`)
	workspaceChoice = regexp.MustCompile(`workspace +(select|new)\b|TF_WORKSPACE`)
	backendChoice   = regexp.MustCompile(`backend[-_]config|TF_HTTP_ADDRESS|TF_STATE_NAME`)
)

// wrapping is what the scripts, task files and CI files of a directory do.
type wrapping struct {
	terraform, tofu bool
	// workspace and backend name a file that chooses them, or are empty.
	workspace, backend string
}

// findTools reads the files that show how Terraform is run today.
func (lay *layout) findTools() {
	lay.wrappers = map[string]wrapping{}
	served := map[string]bool{".": true}
	for dir := range lay.dirs {
		for ; !served[dir]; dir = path.Dir(dir) {
			served[dir] = true
		}
	}
	for _, file := range lay.checkout.survey.Files {
		ext := strings.ToLower(path.Ext(file))
		if tool := toolFiles[strings.TrimSuffix(file, ext)]; tool != "" && (ext == ".yml" || ext == ".yaml") {
			lay.result.addApplier(tool, file)
		}
		runner, runs := runnerOf(file)
		dir := path.Dir(file)
		if !runs || cacheDir.MatchString(file) || lay.isSample(dir) || lay.matchesExclude(dir) {
			continue
		}
		for !served[dir] {
			dir = path.Dir(dir)
		}
		lay.readWrapper(dir, file, runner)
	}
}

// runnerOf reports whether a file has commands, and names the task runner or other CI system that runs them, if any.
func runnerOf(file string) (runner string, runs bool) {
	name := strings.ToLower(path.Base(file))
	runner = otherCI[file] + taskRunners[name] + taskRunners[path.Ext(name)]
	wraps := wrapperFile.MatchString(file)
	if runner == "" && !wraps && pipelineFile.MatchString(file) {
		runner = "a pipeline"
	}
	return runner, runner != "" || wraps
}

func (lay *layout) readWrapper(dir, file, runner string) {
	data, err := fs.ReadFile(lay.checkout.fsys, file)
	if err != nil || cifiles.IsGenerated(data) { // a file too large to read is taken for a binary
		return
	}
	text := commentLine.ReplaceAllString(string(data), "")
	listedByJob := runner == "" && forgeWorkflow.MatchString(file)
	if !listedByJob && cifiles.MayRunApply(lay.checkout.fsys, path.Dir(file), text) { // a CI system outside the repository may run a script
		lay.result.addApplier(cmp.Or(runner, "a script"), file)
	}
	w := lay.wrappers[dir]
	for _, m := range engineUse.FindAllStringSubmatch(text, -1) {
		w.tofu = w.tofu || m[1]+m[2] == "tofu"
		w.terraform = w.terraform || m[1]+m[2] == "terraform"
	}
	if workspaceChoice.MatchString(text) {
		w.workspace = file
	}
	if backendChoice.MatchString(text) {
		w.backend = file
	}
	lay.wrappers[dir] = w
}

// wrappingOf combines the wrappers at and above a directory. The nearest that runs a program decides which.
func (lay *layout) wrappingOf(dir string) wrapping {
	w := lay.wrappers[dir]
	if dir == path.Dir(dir) {
		return w
	}
	above := lay.wrappingOf(path.Dir(dir))
	if !w.tofu && !w.terraform {
		w.tofu = above.tofu
		w.terraform = above.terraform
	}
	w.workspace = cmp.Or(w.workspace, above.workspace)
	w.backend = cmp.Or(w.backend, above.backend)
	return w
}
