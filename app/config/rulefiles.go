package config

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

const (
	policyTimeout  = 5 * time.Minute
	maxPolicyFiles = 2000
	maxPolicyDepth = 20
)

// load reads the files that a rule names. The server uses these copies, so a later edit needs a reload.
func (r *Rule) load(v *validator, key string) {
	r.loaded = central.Rule{
		Envs: r.Envs, Authors: map[string]string{},
		CentralRule: project.CentralRule{
			Name: r.Name, Contact: strings.TrimSpace(r.Contact), WarnOnly: r.WarnOnly,
			MinApprovals: r.MinApprovals, RequireReview: r.RequireReview, RequireSignatures: r.RequireSignatures, BlockMerge: r.BlockMerge,
			ApprovalFrom: principals(r.ApprovalFrom), WaivedBy: principals(r.Policy.WaivedBy),
		},
	}
	for address, who := range r.Authors {
		r.loaded.Authors[strings.ToLower(address)] = strings.ToLower(strings.TrimSpace(who))
	}
	if filepath.IsAbs(r.Signers) {
		err := r.loadSigners()
		v.check(err == nil, key+".signers", "%v", err)
	}
	if filepath.IsAbs(r.Policy.Dir) {
		err := r.loadPolicy()
		v.check(err == nil, key+".policy.dir", "%v", err)
	}
}

func principals(people []string) (all []string) {
	for _, who := range people {
		all = append(all, strings.ToLower(strings.TrimSpace(who)))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// loadSigners refuses a line that chant cannot honour, because only the operator can correct it.
func (r *Rule) loadSigners() error {
	text, err := readFile(r.Signers)
	if err != nil {
		return err
	}
	signers, err := declare.ParseSigners(string(text), r.Signers)
	if err != nil {
		return err
	}
	people := map[string]bool{}
	for _, s := range signers {
		if s.Unusable != "" {
			return fmt.Errorf("%s: %s", r.Signers, s.Unusable)
		}
		if !strings.Contains(s.Principal, ":") {
			return fmt.Errorf("%s: %q is not an account; write it as github:alice, gitlab:alice or <forge>@<host>:alice", r.Signers, s.Principal)
		}
		people[s.Principal] = true
	}
	if needed := max(1, r.MinApprovals); r.RequireSignatures && len(people) < needed {
		return fmt.Errorf("%s has the keys of %d people, and %d must sign; add more", r.Signers, len(people), needed)
	}
	r.loaded.Signers = signers
	return nil
}

func (r *Rule) loadPolicy() error {
	files := map[string][]byte{}
	if err := readPolicyDir(r.Policy.Dir, "", files); err != nil {
		return err
	}
	names := slices.Sorted(maps.Keys(files))
	if !slices.ContainsFunc(names, func(name string) bool { return path.Ext(name) == ".rego" }) {
		return fmt.Errorf("%s has no .rego file; name the folder with the policies", r.Policy.Dir)
	}
	check := project.Check{Policy: []string{central.PolicyDir}, Args: r.Policy.Args, Timeout: policyTimeout, ChangeSet: r.Policy.Input == "change-set", WarnOnly: r.WarnOnly}
	if slices.ContainsFunc(names, func(name string) bool { return path.Ext(name) != ".rego" }) {
		check.Conftest.Args = []string{"--data=" + central.PolicyDir}
	}
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %t\n", check.Args, check.ChangeSet)
	for _, name := range names {
		fmt.Fprintf(hash, "%q %x\n", name, sha256.Sum256(files[name]))
	}
	check.Content = fmt.Sprintf("%.16x", hash.Sum(nil))
	r.loaded.Policy = check.Content
	r.loaded.Check = check
	r.loaded.Files = files
	return nil
}

// readPolicyDir reads the policies and data below a directory. It follows links and skips hidden names, because
// a Kubernetes volume has each file as a link into a hidden directory.
func readPolicyDir(top, dir string, files map[string][]byte) error {
	if strings.Count(dir, "/") >= maxPolicyDepth {
		return fmt.Errorf("%s is more than %d levels deep; remove any link that forms a loop", top, maxPolicyDepth)
	}
	entries, err := os.ReadDir(filepath.Join(top, dir))
	for i := 0; i < len(entries) && err == nil; i++ {
		if name := entries[i].Name(); !strings.HasPrefix(name, ".") {
			err = readPolicyEntry(top, path.Join(dir, name), files)
		}
	}
	return err
}

func readPolicyEntry(top, name string, files map[string][]byte) error {
	file := filepath.Join(top, name)
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is a link without a target; correct or remove it", file)
	case err != nil:
		return err
	case info.IsDir():
		return readPolicyDir(top, name, files)
	case !slices.Contains([]string{".rego", ".json", ".yaml", ".yml"}, path.Ext(name)):
		return nil
	case len(files) >= maxPolicyFiles:
		return fmt.Errorf("%s has more than %d files; name only the folder with the policies", top, maxPolicyFiles)
	}
	text, err := readFile(file)
	files[name] = declare.UTF8(text)
	return err
}
