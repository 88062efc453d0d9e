package tffiles

import (
	"path"
	"slices"
	"strings"
)

// AnyPlanner selects the files that Terraform or OpenTofu would read.
const AnyPlanner = ""

// stemOf returns a configuration file's name without its extensions, and "" for any other name.
func stemOf(name string) string {
	name = strings.TrimSuffix(name, ".json")
	stem, found := strings.CutSuffix(name, ".tf")
	if !found {
		stem, found = strings.CutSuffix(name, ".tofu")
	}
	if !found || strings.HasPrefix(stem, ".") {
		return ""
	}
	return stem
}

// IsConfig reports whether a file is named like configuration.
func IsConfig(file string) bool { return stemOf(path.Base(file)) != "" }

// IsTofu reports whether only OpenTofu reads a file.
func IsTofu(file string) bool { return path.Ext(strings.TrimSuffix(file, ".json")) == ".tofu" }

// IsOverride reports whether a file's blocks are merged into those of other files.
func IsOverride(file string) bool {
	stem := stemOf(path.Base(file))
	return stem == "override" || strings.HasSuffix(stem, "_override")
}

// ConfigFiles returns the files of a directory that a planner reads, with overrides last.
func ConfigFiles(names []string, planner string) []string {
	var files, overrides []string
	for _, name := range slices.Sorted(slices.Values(names)) {
		switch stem := stemOf(name); {
		case stem == "", IsTofu(name) && planner == "terraform":
		case !IsTofu(name) && planner != "terraform" && planner != AnyPlanner && slices.Contains(names, stem+".tofu"+name[len(stem+".tf"):]):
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
