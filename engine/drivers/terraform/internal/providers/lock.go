// Package providers reads dependency lock files and keeps a cache of provider packages
// whose checksums are known, so that each package is downloaded and hashed once.
package providers

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

// Pin is one provider's entry in a lock file.
type Pin struct {
	Address     string   `hcl:"address,label"`
	Version     string   `hcl:"version"`
	Constraints *string  `hcl:"constraints"`
	Hashes      []string `hcl:"hashes,optional"`
}

// Path is the package's place in a mirror and in .terraform/providers.
func (p Pin) Path() string { return path.Join(p.Address, p.Version, platform) }

// Lock is a dependency lock file, by provider address.
type Lock map[string]Pin

// ParseLock reads a lock file. Errors cite it by name.
func ParseLock(name string, text []byte) (Lock, error) {
	var content struct {
		Pins []Pin    `hcl:"provider,block"`
		Rest hcl.Body `hcl:",remain"`
	}
	body, diags := tffiles.Parse(name, text)
	if !diags.HasErrors() {
		diags = tffiles.Decode(body, &content)
	}
	if diags.HasErrors() {
		return nil, diags
	}
	lock := Lock{}
	for _, p := range content.Pins {
		if !fs.ValidPath(p.Address+"/"+p.Version) || strings.Count(p.Address, "/") != 2 || strings.Contains(p.Version, "/") {
			return nil, fmt.Errorf("%s: provider %q version %q is not valid", name, p.Address, p.Version)
		}
		if _, twice := lock[p.Address]; twice {
			return nil, fmt.Errorf("%s: provider %q is listed twice", name, p.Address)
		}
		lock[p.Address] = p
	}
	return lock, nil
}

// Text renders the lock file. Verified packages get no checksums, which makes Terraform
// use them without hashing.
func (l Lock) Text(verified Packages) []byte {
	file := hclwrite.NewEmptyFile()
	for _, address := range slices.Sorted(maps.Keys(l)) {
		p := l[address]
		block := gohcl.EncodeAsBlock(p, "provider")
		if len(p.Hashes) == 0 || verified.Has(p) {
			block.Body().RemoveAttribute("hashes")
		}
		file.Body().AppendBlock(block)
	}
	return file.Bytes()
}
