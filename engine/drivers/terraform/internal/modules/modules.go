// Package modules reads and hashes the modules that init has installed for a root.
package modules

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/composed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/origins"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Installed reads the configuration of a root and of the modules that init has installed for it.
type Installed struct {
	Tree *os.Root // the worktree
	Base *os.Root // the whole checkout, into which links may lead
	// Rel is the root's directory in both.
	Rel      string
	Planner  string
	RootName string
}

// List returns the directories of the root and of every module that it calls.
func (im Installed) List() ([]composed.Module, error) {
	modules := []composed.Module{{Path: filepath.ToSlash(im.Rel), Root: true}}
	data, found, err := safefile.ReadSmall(im.Tree, filepath.Join(im.Rel, layout.DataDir, "modules", "modules.json"))
	if err != nil || !found {
		return modules, err
	}
	manifest, err := digest.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("reading the modules of root %s: %w", im.RootName, err)
	}
	all := manifest.Get("Modules")
	for i := range all.Len() {
		dir, _ := all.At(i).Get("Dir").Text()
		at := path.Join(filepath.ToSlash(im.Rel), dir)
		if !slices.ContainsFunc(modules, func(m composed.Module) bool { return m.Path == at }) {
			modules = append(modules, composed.Module{Path: at})
		}
	}
	return modules, nil
}

// Dirs returns the directory of each installed module, by its key.
func (im Installed) Dirs() map[string]string {
	root := filepath.ToSlash(im.Rel)
	dirs := map[string]string{"": root}
	data, _, _ := safefile.ReadSmall(im.Tree, filepath.Join(im.Rel, layout.DataDir, "modules", "modules.json"))
	manifest, _ := digest.Decode(data)
	for _, m := range tfjson.Items(manifest.Get("Modules")) {
		dirs[tfjson.TextAt(m, "Key")] = path.Join(root, tfjson.TextAt(m, "Dir"))
	}
	return dirs
}

// Load reads the configuration files in a directory.
func (im Installed) Load(dir string) (tffiles.Module, error) {
	files, err := tffiles.Load(im.Tree.FS(), dir, im.Planner)
	if err != nil { // a link may lead to the shared part of the checkout
		return tffiles.Load(im.Base.FS(), dir, im.Planner)
	}
	return files, nil
}

// ByKey reads each module, by its key in init's manifest. It skips an unreadable one, which the plan reports.
func (im Installed) ByKey() rootconfig.Modules {
	modules := rootconfig.Modules{}
	byDir := rootconfig.Modules{}
	for key, dir := range im.Dirs() {
		if byDir[dir] == nil {
			byDir[dir], _ = im.Load(dir)
		}
		modules[key] = byDir[dir]
	}
	return modules
}

// References indexes the installed modules of a root. It returns nil if one cannot be read.
func (im Installed) References() *origins.Config {
	modules := map[string]tffiles.Module{}
	byDir := map[string]tffiles.Module{}
	for key, dir := range im.Dirs() {
		if byDir[dir] == nil {
			module, err := im.Load(dir)
			if err != nil {
				return nil
			}
			byDir[dir] = module
		}
		modules[key] = byDir[dir]
	}
	if config, ok := origins.Read(modules); ok {
		return config
	}
	return nil
}
