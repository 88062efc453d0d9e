package versions

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/hashicorp/go-version"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// requirement is what a root asks for.
type requirement struct {
	planner     string
	exact       *version.Version // overrides the fields below
	constraints version.Constraints
	pattern     *regexp.Regexp
	newest      bool     // prefer the newest installed version to the default
	binding     bool     // something other than required_version in a .tf file asks for it
	fromFile    bool     // a version file, which also names the planner
	origins     []string // for messages
}

func (r requirement) String() string {
	return strings.TrimSpace(r.planner + " " + strings.Join(r.origins, " and "))
}

// From this version on OpenTofu has its own way to require a version, and decides
// for itself whether a constraint in a .tf file applies to it.
var tofuLanguageBlock = version.Must(version.NewSemver("1.12.0"))

func (r requirement) accepts(c candidate) bool {
	if r.exact != nil {
		return r.exact.Equal(c.version)
	}
	if c.isDefault && r.planner == tofu && !r.binding && c.version.GreaterThanOrEqual(tofuLanguageBlock) {
		return true
	}
	if r.pattern != nil && !r.pattern.MatchString(c.version.String()) {
		return false
	}
	// The default binary may be a prerelease. Like Terraform, ignore that suffix when checking required_version.
	return (c.isDefault || c.version.Prerelease() == "") && r.constraints.Check(c.version.Core())
}

// pin is a version as written in a root's entry or a version file.
type pin struct{ planner, text, file string }

func readRequirement(req Request, defaultPlanner string) (requirement, error) {
	top, err := os.OpenRoot(req.Top)
	if err != nil {
		return requirement{}, err
	}
	defer top.Close()
	dir, err := filepath.Rel(req.Top, req.Dir)
	if err != nil || !filepath.IsLocal(dir) {
		return requirement{}, fmt.Errorf("%s is outside the checkout", req.Root.Dir)
	}
	planners := []string{cmp.Or(req.Root.Binary, defaultPlanner)}
	// Look for OpenTofu's version files too, but only if the default is terraform. Using tofu is always an explicit
	// choice, which a leftover .terraform-version must not undo.
	if req.Root.Binary == "" && defaultPlanner == terraform {
		planners = append(planners, tofu)
	}
	p := pin{planners[0], req.Root.Version, fmt.Sprintf("version in %s:%d", req.Root.File, req.Root.Line)}
	if p.planner == choudoufu && p.text == "" { // choudoufu checks required_version itself
		return requirement{planner: choudoufu}, nil
	}
	if p.text == "" {
		if p, err = nearestPin(top.FS(), dir, planners); err != nil {
			return requirement{}, err
		}
	}
	r := requirement{planner: p.planner, binding: p.text != "", fromFile: p.text != "" && req.Root.Version == ""}
	if p.text != "" {
		r.origins = []string{fmt.Sprintf("%.80q (%s)", p.text, p.file)}
	}
	if !fullVersion.MatchString(p.text) {
		if err := r.addRequiredVersions(top.FS(), dir); err != nil {
			return requirement{}, err
		}
	}
	if err := r.addPin(p.text); err != nil {
		return requirement{}, fmt.Errorf("%s: %w", p.file, err)
	}
	return r, nil
}

var versionFiles = map[string]string{terraform: ".terraform-version", tofu: ".opentofu-version"}

func nearestPin(files fs.FS, dir string, planners []string) (pin, error) {
	for ; ; dir = path.Dir(dir) {
		for _, planner := range planners {
			file := path.Join(dir, versionFiles[planner])
			data, err := tffiles.Read(files, file)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return pin{}, err
			}
			lines := contentLines(data)
			if len(lines) != 1 {
				return pin{}, fmt.Errorf("%s has %d versions; write exactly one, such as 1.9.8", file, len(lines))
			}
			return pin{planner, lines[0], file}, nil
		}
		if dir == "." {
			return pin{planner: planners[0]}, nil
		}
	}
}

// contentLines drops comments and blank lines. It reads UTF-16 too, which
// PowerShell's redirection writes.
func contentLines(data []byte) []string {
	if decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data); err == nil {
		data = decoded
	}
	var lines []string
	for line := range strings.Lines(string(data)) {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

var (
	fullVersion    = regexp.MustCompile(`^v?\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)
	partialVersion = regexp.MustCompile(`^v?\d+(\.\d+)?$`)
)

func (r *requirement) addPin(text string) (err error) {
	switch {
	case text == "":
	case text == "latest", text == "latest-stable", text == "latest-allowed":
		r.newest = true
	case text == "min-required":
		r.exact = minimum(r.constraints)
		if r.exact == nil {
			return errors.New(`min-required needs a required_version that names its lowest version, such as ">= 1.5.7"`)
		}
	case strings.HasPrefix(text, "latest:"):
		r.newest = true
		r.pattern, err = regexp.Compile(strings.TrimPrefix(text, "latest:"))
	case fullVersion.MatchString(text):
		r.exact, err = version.NewSemver(text)
	case partialVersion.MatchString(text):
		return r.addPin("~> " + text + ".0")
	default:
		var more version.Constraints
		more, err = version.NewConstraint(text)
		r.constraints = append(r.constraints, more...)
	}
	if err != nil {
		return fmt.Errorf("%.80q is not a version; write one such as 1.9.8, a constraint, latest, latest:REGEX, latest-allowed or min-required", text)
	}
	return nil
}

// minimum returns the lower bound that satisfies all constraints, or nil.
func minimum(constraints version.Constraints) *version.Version {
	for _, c := range constraints {
		v, err := version.NewVersion(strings.Trim(c.String(), "~>= "))
		if err == nil && constraints.Check(v) {
			return v
		}
	}
	return nil
}
