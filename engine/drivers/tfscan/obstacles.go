package tfscan

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Needs is what a root needs beyond its files. The lists are sorted.
type Needs struct {
	// Profiles are the named AWS profiles of its providers and backend, with * for what is not known.
	Profiles []string
	// Variables are those that get_env reads and that the root does not set.
	Variables []string
	// Modules are local modules that the checkout lacks.
	Modules []string
	// Encrypted are var files that Terraform cannot read as they are committed.
	Encrypted []string
	// Commands says that Terragrunt runs a command, whose files a scan may miss.
	Commands bool
}

var (
	backendBlock = regexp.MustCompile(`(?m)^\s*(backend\s+"?\w+"?|cloud)\s*\{|"(backend|cloud)"\s*:|\{\s*backend\s+"`)
	sopsFile     = regexp.MustCompile(`ENC\[AES256_GCM,|^\$ANSIBLE_VAULT;|^-----BEGIN (PGP MESSAGE|AGE ENCRYPTED FILE)`)
	showUnknown  = strings.NewReplacer(wild, "*", fromEnv, "*")
)

// MayHaveBackend reports whether configuration text seems to declare a backend, without parsing it.
func MayHaveBackend(text []byte) bool { return backendBlock.Match(text) }

func (s *scan) needs() Needs {
	n := s.found
	for _, m := range s.modules {
		for _, b := range m.config.ofKind("provider") {
			if b.name == "aws" && b.args["profile"] != nil {
				s.profiles = append(s.profiles, m.argument(b, "profile")...)
			}
		}
		if m.parent != nil && !s.tree.exists(m.dir) && !strings.Contains("/"+m.dir, "/.terraform/") { // init installs those
			n.Modules = append(n.Modules, m.dir)
		}
	}
	for _, t := range s.profiles {
		if t.kind == textTerm && t.text != "" && t.text != fromEnv {
			n.Profiles = append(n.Profiles, showUnknown.Replace(t.text))
		}
	}
	for _, file := range s.varFiles {
		target, _ := s.tree.resolve(file)
		text, _ := tffiles.Read(s.tree.fsys, target) // a missing file is not encrypted
		if bytes.HasPrefix(text, []byte("\x00GITCRYPT")) || sopsFile.Match(text) {
			n.Encrypted = append(n.Encrypted, file)
		}
	}
	for _, list := range []*[]string{&n.Profiles, &n.Variables, &n.Modules} {
		*list = slices.Compact(slices.Sorted(slices.Values(*list)))
	}
	return n
}
