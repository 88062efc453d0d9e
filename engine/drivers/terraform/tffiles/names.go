package tffiles

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// AnyPlanner selects the files that Terraform or OpenTofu would read.
const AnyPlanner = ""

var configName = regexp.MustCompile(`(?s)^([^.].*)\.(tf|tofu)(\.json)?$`)

// IsConfig reports whether a file is named like configuration.
func IsConfig(file string) bool { return configName.MatchString(path.Base(file)) }

// IsTofu reports whether only OpenTofu reads a file.
func IsTofu(file string) bool { return path.Ext(strings.TrimSuffix(file, ".json")) == ".tofu" }

// IsOverride reports whether a file's blocks are merged into those of other files.
func IsOverride(file string) bool {
	m := configName.FindStringSubmatch(path.Base(file))
	return m != nil && strings.HasSuffix("_"+m[1], "_override")
}

// ConfigFiles returns the files of a directory that a planner reads, with overrides last.
func ConfigFiles(names []string, planner string) []string {
	var files, overrides []string
	for _, name := range slices.Sorted(slices.Values(names)) {
		switch m := configName.FindStringSubmatch(name); {
		case m == nil, IsTofu(name) && planner == "terraform":
		case !IsTofu(name) && planner != "terraform" && planner != AnyPlanner && slices.Contains(names, m[1]+".tofu"+m[3]):
		case IsOverride(name):
			overrides = append(overrides, name)
		default:
			files = append(files, name)
		}
	}
	return append(files, overrides...)
}

// VarFiles returns the variable files that need no flag; a later one wins. The first two need not exist.
func VarFiles(names []string) []string {
	files := []string{"terraform.tfvars", "terraform.tfvars.json"}
	for _, name := range slices.Sorted(slices.Values(names)) {
		if strings.HasSuffix(strings.TrimSuffix(name, ".json"), ".auto.tfvars") {
			files = append(files, name)
		}
	}
	return files
}
