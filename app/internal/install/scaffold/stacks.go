package scaffold

import (
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

const stackTemplate = "template of a Terragrunt stack"

// addStackUnits adds the directories that stack files generate, and marks those that they copy.
func (lay *layout) addStackUnits() error {
	var stacks []*tfscan.Stack
	var sources []string
	for _, file := range lay.checkout.survey.Files {
		if path.Base(file) != tfscan.StackFile || cacheDir.MatchString(file) {
			continue
		}
		stack, err := lay.checkout.tree.Stack(path.Dir(file))
		if err != nil {
			return err
		}
		stacks, sources = append(stacks, stack), append(sources, stack.Sources...)
	}
	for dir, d := range lay.dirs {
		d.copied = slices.Contains(sources, dir)
	}
	for _, stack := range stacks {
		if stack.Problem != "" && !stack.Template {
			lay.unlistedStacks = append(lay.unlistedStacks, stack.Dir)
		}
		switch {
		case stack.Template || slices.Contains(sources, stack.Dir):
			lay.result.skip(stack.Dir, stackTemplate)
			continue
		case stack.Problem != "":
			lay.result.warn("terragrunt", "Some units of these stacks are not declared: "+stack.Problem+".", stack.Dir)
		case len(stack.Units) == 0:
			lay.result.skip(stack.Dir, "a stack without units")
		}
		for _, dir := range stack.Units {
			lay.dirs[dir] = &directory{path: dir}
		}
	}
	return nil
}

// splitAtStack splits a root's directory at slashes. For a unit of a Terragrunt stack, it keeps the path inside the
// stack as one segment and reports true. Then one pattern matches the units at every depth of nested stacks.
func splitAtStack(r *Root) (segments []string, inStack bool) {
	segments = strings.Split(r.Dir, "/")
	if len(r.VarFiles)+len(r.BackendFiles) > 0 { // relative paths to these files depend on the directory's depth
		return segments, false
	}
	for i, name := range segments[:len(segments)-1] {
		if name != project.StackDir {
			continue
		}
		stack, unit := path.Join(segments[:i]...), path.Join(segments[i+1:]...)
		if withoutWord(unit, r.namedEnv) == unit || withoutWord(stack, r.namedEnv) != stack {
			return append(segments[:i+1], unit), true
		}
	}
	return segments, false
}

// anyDepthInStack lets a pattern for the units of a stack match those of its nested stacks too.
func anyDepthInStack(match string) string {
	dir, last := path.Split(match)
	if path.Base(dir) != project.StackDir || last == envPart || placeholder.FindString(last) != last {
		return match
	}
	return strings.TrimSuffix(match, "}") + "...}"
}

// fewestRoots returns how many roots a rule must match to be proposed. A Terragrunt stack always gets a rule, or a new
// unit would not be deployed.
func fewestRoots(rule ruleEntry) int {
	if strings.Contains(rule.Match, project.StackDir) {
		return 1
	}
	return 2
}
