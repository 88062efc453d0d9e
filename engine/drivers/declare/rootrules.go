package declare

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// Stack is what a Terragrunt stack file generates. Paths are relative to the checkout.
type Stack struct {
	Units []string
	// Files decide what the units are.
	Files []string
	// Problem is why a unit may be missing, or "".
	Problem string
}

// expandRules adds the roots of a project's rules to its config, which may be nil.
func (l *loader) expandRules(d *project.Declaration, dir string, config *project.Config, components []*project.Component) error {
	if config == nil || config.Terraform == nil {
		return nil
	}
	if dir == "." {
		config.Terraform.Exclude = append(config.Terraform.Exclude, l.initExclusions(d)...)
	}
	if len(config.Terraform.Rules) == 0 {
		return nil
	}
	w := &ruleWalk{loader: l, d: d, config: config, top: dir, tree: project.Tree{Files: map[string]bool{}, Dirs: map[string]bool{}, Parse: l.parseList, Modules: l.modules}}
	if err := w.visit("."); err != nil {
		return l.note(err, project.CodeConfigInvalid)
	}
	return l.note(config.Expand(dir, w.tree, components), project.CodeConfigInvalid)
}

// initExclusions returns x-init.exclude, where earlier releases stored what terraform.exclude has now.
func (l *loader) initExclusions(d *project.Declaration) (globs []string) {
	n, _ := l.parse(d.File) // it has just loaded
	if list := n.Get("x-init").Get("exclude"); list != nil {
		for _, item := range list.Items {
			if item.Text != "" {
				globs = append(globs, item.Text)
			}
		}
	}
	return globs
}

// parseList reads the file that a root rule repeats over. It refuses a link, because a change to the link's target would
// not be seen to add or remove a root.
func (l *loader) parseList(file string) (*project.Node, error) {
	for name := file; name != "."; name = path.Dir(name) {
		if info, err := l.root.Lstat(name); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return nil, project.Problems{{Code: project.CodePlacement, File: name, Message: "is a symbolic link", Next: "name the file itself"}}
		}
	}
	data, found, err := l.read(file)
	if err != nil || !found {
		return nil, err
	}
	return ParseList(data, file)
}

// ruleWalk lists what a project's rules can match. It follows no link to a directory.
type ruleWalk struct {
	*loader
	d      *project.Declaration
	config *project.Config
	top    string
	tree   project.Tree
}

// visit takes a directory relative to the project.
func (w *ruleWalk) visit(dir string) error {
	full := path.Join(w.top, dir)
	proj, _ := w.d.ProjectOf(full)
	// What is in StackDir is left from a local run, and may be outdated.
	if !w.config.Terraform.Reaches(dir) || dir != "." && proj.Dir == full || path.Base(dir) == project.StackDir {
		return nil
	}
	entries, err := w.list(full)
	if err != nil {
		return fmt.Errorf("looking for roots in %s: %w", full, err)
	}
	deployable := w.tree.Dirs[dir]
	for _, e := range entries {
		switch name := path.Join(dir, e.Name); {
		case e.Dir:
			err = w.visit(name)
		case e.Name == "terragrunt.stack.hcl":
			err = w.addStack(full)
		default:
			w.tree.Files[name], deployable = true, deployable || e.Name == "terragrunt.hcl" || tffiles.IsConfig(e.Name)
		}
		if err != nil {
			return err
		}
	}
	w.tree.Dirs[dir] = deployable
	return nil
}

// addStack adds the units of a directory's Terragrunt stack. It refuses a stack whose units are not all known, because a
// missing one would be taken as removed.
func (w *ruleWalk) addStack(dir string) (err error) {
	stack := Stack{Problem: "this program does not read Terragrunt stacks"}
	if w.stack != nil {
		if stack, err = w.stack(dir); err != nil {
			return err
		}
	}
	if stack.Problem != "" {
		return project.Problems{{
			Code: project.CodeConfigInvalid, File: w.config.File, Field: "terraform.rules",
			Message: fmt.Sprintf("cannot list the units of the stack in %s: %s", dir, stack.Problem), Next: "or list its directory in terraform.exclude",
		}}
	}
	w.tree.Sources = append(w.tree.Sources, stack.Files...)
	for _, unit := range stack.Units {
		if name, inside := strings.CutPrefix(unit, w.top+"/"); inside || w.top == "." {
			w.tree.Dirs[name], w.tree.Files[path.Join(name, "terragrunt.hcl")] = true, true
		}
	}
	return nil
}
