package scaffold

import (
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// checkout reads the files of the repository.
type checkout struct {
	dir    string
	survey git.Survey

	fsys     fs.FS
	tree     *tfscan.Tree
	settings map[string][]string // caches the results of assigned
	peers    map[string]peers    // by directory and extension
}

// inRepository returns the longest suffix of a path on the server that exists in the repository, or "".
func (co *checkout) inRepository(onServer string) string {
	for p := strings.TrimPrefix(path.Clean("/"+onServer), "/"); p != ""; _, p, _ = strings.Cut(p, "/") {
		if co.has(p) || len(co.filesIn(p)) > 0 {
			return p
		}
	}
	return ""
}

func (co *checkout) repository() string {
	if m := remotePath.FindStringSubmatch(co.survey.Remote); m != nil {
		return m[1]
	}
	return "OWNER/NAME"
}

// webHost has a port only if the remote is a web address.
func (co *checkout) webHost() string {
	if u, err := url.Parse(co.survey.Remote); err == nil && strings.HasPrefix(u.Scheme, "http") {
		return strings.ToLower(u.Host)
	}
	if host, _ := co.remote(); strings.Contains(host, ".") { // a name without a dot is an SSH alias
		return host
	}
	return ""
}

func (co *checkout) remote() (host, name string) {
	if m := remoteParts.FindStringSubmatch(co.survey.Remote); m != nil {
		return strings.ToLower(m[1]), m[2]
	}
	return "", ""
}

func (co *checkout) has(file string) bool {
	_, found := slices.BinarySearch(co.survey.Files, file)
	return found
}

// filesIn returns the files at any depth below a directory.
func (co *checkout) filesIn(dir string) []string {
	if dir == "." {
		return co.survey.Files
	}
	from, _ := slices.BinarySearch(co.survey.Files, dir+"/")
	to, _ := slices.BinarySearch(co.survey.Files, dir+"0") // "0" follows "/"
	return co.survey.Files[from:to]
}

// onlySettings reports whether a directory's .tf files are backend files rather than configuration.
func (co *checkout) onlySettings(d *directory) bool {
	return d.Unit == nil && !d.Declares && !slices.ContainsFunc(co.filesIn(d.path), func(file string) bool {
		return path.Dir(file) == d.path && tfscan.IsConfig(file) && !co.tree.OnlySettings(file)
	})
}

func (co *checkout) load(pending map[string][]byte) (*project.Workspace, error) {
	return tfscan.Load(co.dir, declare.Options{Pending: pending})
}

func (co *checkout) isBackendFile(d *directory, file string) bool {
	if d.Backend == "" {
		return false
	}
	if varFile.MatchString(file) && !strings.Contains(relative(d.path, file), "backend") {
		return false
	}
	if strings.Contains(path.Base(file), "backend") && co.tree.SyntaxError(file) != "" {
		return true // addFile reports the error
	}
	keys := strings.Fields("bucket key prefix path container_name storage_account_name address conn_str schema_name secret_suffix organization")
	return slices.ContainsFunc(co.assigned(file), func(name string) bool { return slices.Contains(keys, name) })
}

// assigned lists the names that a file sets.
func (co *checkout) assigned(file string) []string {
	if _, known := co.settings[file]; !known {
		co.settings[file] = co.tree.Assigned(file)
	}
	return co.settings[file]
}

// workspacesOf returns the workspaces that a root's code or its local states name.
func (co *checkout) workspacesOf(d *directory) []string {
	names := slices.Clone(d.Workspaces)
	entries, _ := fs.ReadDir(co.fsys, path.Join(d.path, "terraform.tfstate.d"))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "default" || !workspaceName.MatchString(name) })
}
