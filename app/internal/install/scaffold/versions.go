package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

var (
	// pinFile matches the files of asdf and mise, and captures the directory that they serve.
	pinFile = regexp.MustCompile(`^(|.*?/)(\.tool-versions|(\.config/)?\.?mise(/config)?\.toml)$`)
	pinLine = regexp.MustCompile(`(?m)^\s*["']?(?:[\w:.-]+[/:.])?(terraform|opentofu|terragrunt)["']?[ \t=][^\d#\n]*(\d[\w.-]*)`)
)

// warnAboutVersion warns that a root pins a Terraform version. It does not check whether that is installed, because the
// server is usually another machine.
func (s *scanner) warnAboutVersion(r *Root) {
	const message = "These pin a version. Install it on the server or set terraformDownload; `chant doctor --branch NAME` checks it before the merge."
	if r.Version != "" {
		s.result.warn("version", message, r.Name+" ("+r.Version+")")
		return
	}
	for dir := r.Dir; ; dir = path.Dir(dir) {
		for _, name := range []string{".terraform-version", ".opentofu-version"} {
			if file := path.Join(dir, name); s.checkout.has(file) && (r.Binary != "tofu" || name == ".opentofu-version") {
				s.result.warn("version", message, file)
				return
			}
		}
		if dir == path.Dir(dir) {
			return
		}
	}
}

// warnAboutPins names the pins of version managers. They are not copied, because they are often out of date.
func (s *scanner) warnAboutPins() {
	added := s.result.added()
	for _, file := range s.checkout.survey.Files {
		m := pinFile.FindStringSubmatch(file)
		if m == nil || !slices.ContainsFunc(added, func(r *Root) bool { return r.Version == "" && below(r.Dir, path.Clean(m[1])) }) {
			continue
		}
		data, _ := fs.ReadFile(s.checkout.fsys, file)
		for _, pin := range pinLine.FindAllStringSubmatch(string(declare.UTF8(data)), -1) {
			s.result.warnAboutEntry("version-ignored", `chant does not read these pins. If they are current, set the roots' "binary" and "version" in FILE, or install that version on the server.`, file+" ("+pin[1]+" "+pin[2]+")")
		}
	}
}

// warnAboutBinaries names the roots that may need OpenTofu without showing it.
func (s *scanner) warnAboutBinaries() {
	some := slices.ContainsFunc(s.result.Roots, func(r *Root) bool { return r.Binary == "tofu" })
	for _, r := range s.result.added() {
		if r.Binary == "" && r.project == nil && !r.Terragrunt && (some || s.layout.wrappingOf(r.Dir).tofu) {
			s.result.warnAboutEntry("binary", `The repository uses OpenTofu, but nothing shows that these roots do. If they do, give them "binary": "tofu" in FILE.`, r.Name)
		}
	}
}
