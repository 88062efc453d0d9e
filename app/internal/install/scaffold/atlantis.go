package scaffold

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare/looseyaml"
	"github.com/chant-bot/chant/engine/project"
)

func (a *importer) importAtlantis() error {
	a.result.warn("atlantis", "Atlantis and chant will both plan each pull request. See docs/guides/atlantis.md for running them side by side.")
	discovery := a.top.Get("autodiscover")
	mode := cmp.Or(looseyaml.Text(discovery.Get("mode")), "auto")
	a.discover = mode == "enabled" || mode == "auto" && len(looseyaml.List(a.top.Get("projects"))) == 0
	a.ignored = looseyaml.Texts(discovery.Get("ignore_paths"))
	return a.importListed("version", "projects", "workflows", "autodiscover")
}

var exactVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

func (a *importer) importField(r *Root, f project.Field) {
	value, what := looseyaml.Text(f.Value), r.project.shown+": "+f.Name
	switch f.Name {
	case "name", "dir", "workspace", "workflow", "branch", "depends_on":
	case "execution_order_group":
		a.importOrder(r, f)
	case "terraform_version":
		if version := strings.TrimPrefix(value, "v"); exactVersion.MatchString(version) {
			r.Version = version
		} else if value != "" {
			a.result.lose(what, "it is not an exact version; use required_version")
		}
	case "policy_check":
		r.project.unchecked, a.policies.used = value == "false", a.policies.used || value != "false"
	case "terraform_distribution":
		r.Binary = map[string]string{"opentofu": "tofu", "terraform": "terraform"}[value]
	case "apply_requirements": // chant meets most of these through review rules and by applying after the merge
		for _, name := range looseyaml.Texts(f.Value) {
			if name == "policies_passed" {
				a.policies.used = true
			} else if !slices.Contains([]string{"approved", "mergeable", "undiverged"}, name) {
				a.result.lose(what+" "+name, "require a CI check in ci.green instead")
			}
		}
	case "autoplan":
		if looseyaml.Text(f.Value.Get("enabled")) == "false" {
			a.result.lose(what+".enabled", "chant plans every root that a change touches; use --exclude for one that it must not deploy")
		}
		for _, pattern := range looseyaml.Texts(f.Value.Get("when_modified")) {
			a.importPattern(r, "when_modified", r.Dir, pattern)
		}
	default:
		a.result.loseField(r.project.shown+": ", f)
	}
}
