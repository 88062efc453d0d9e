package tfscan

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Location identifies a state. Parts of it may be unknown, for example when the environment
// supplies them. It can contain credentials and must not be shown.
type Location struct {
	backend string
	store   string // bucket, container, database or organization
	key     string // within the store, workspace included
}

const defaultWorkspace = "default"

// ID is equal for equal locations.
func (l Location) ID() string { return fmt.Sprintf("%q %q %q", l.backend, l.store, l.key) }

var urlSecrets = regexp.MustCompile(`[^/@]*@|\?.*`)

// Shown describes l without the user and the query of an address. What is not known is *.
func (l Location) Shown() string {
	store, key := l.store, l.key
	if l.backend == "http" || l.backend == "consul" {
		store, key = urlSecrets.ReplaceAllString(store, ""), urlSecrets.ReplaceAllString(key, "")
	}
	if l.InCheckout() {
		return "local (in the checkout)"
	}
	return showUnknown.Replace(l.backend + " " + store + "/" + key)
}

// Exact reports whether l is known in full. Equal exact locations are one state.
func (l Location) Exact() bool { return l.Resolved() && !strings.Contains(l.store, wild) }

// Resolved reports whether backend and key are known. The store often is not, because
// bucket names contain account IDs.
func (l Location) Resolved() bool { return !strings.Contains(l.backend+l.key, wild) }

// InAnyStore returns l without its store, such as the bucket. The result is equal for two resolved locations that may be
// the same state.
func (l Location) InAnyStore() Location { return Location{l.backend, wild, l.key} }

// MayBe reports whether two locations can be the same state.
func (l Location) MayBe(other Location) bool {
	return mayEqual(l.backend, other.backend) && mayEqual(l.store, other.store) && mayEqual(l.key, other.key)
}

// mayEqual compares two texts by their known start and end.
func mayEqual(a, b string) bool {
	if !strings.Contains(a, wild) && !strings.Contains(b, wild) {
		return a == b
	}
	as, bs := strings.Split(a, wild), strings.Split(b, wild)
	aEnd, bEnd := as[len(as)-1], bs[len(bs)-1]
	return (strings.HasPrefix(as[0], bs[0]) || strings.HasPrefix(bs[0], as[0])) && (strings.HasSuffix(aEnd, bEnd) || strings.HasSuffix(bEnd, aEnd))
}

// backend returns the location of the root's own state.
func (m *module) backend() Location {
	kind, s := text("local"), settings{module: m, overrides: m.req.Root.BackendConfig}
	if m.config.backend != nil {
		declared := m.unwrap(m.eval(nil, m.config.backend))
		kind, s.config = m.keys(declared), m.elements(declared)
	}
	s.noteProfile()
	if found := s.locations(kind, m.workspace()); len(found) == 1 {
		return found[0]
	}
	return Location{wild, wild, wild}
}

// Names reports whether the evaluated arguments of a terraform_remote_state block in a root can name a state.
func (t *Tree) Names(req Request, state Location, backend, workspace string, config digest.Value) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := settings{module: &module{scan: t.newScan(req)}, config: fromDigest(config)}
	return slices.ContainsFunc(s.locations(text(backend), text(cmp.Or(workspace, defaultWorkspace))), func(l Location) bool {
		return l.Resolved() && l.MayBe(state)
	})
}

func (m *module) remoteLocations(b *block) []Location {
	for _, name := range []string{"count", "for_each", "defaults", "lifecycle"} {
		m.opaque(m.argument(b, name))
	}
	workspace := text(defaultWorkspace)
	if b.args["workspace"] != nil {
		workspace = m.argument(b, "workspace")
	}
	return settings{module: m, config: m.argument(b, "config")}.locations(m.argument(b, "backend"), workspace)
}

// unwrap removes the array that JSON syntax allows around a block.
func (m *module) unwrap(v value) value {
	if len(v) == 1 && v[0].kind == listTerm {
		return m.elements(v)
	}
	return v
}

// likely returns the texts of v, assuming that no TF_VAR_ replaces a default.
func likely(v value, ifNull string) []string {
	var texts []string
	for _, t := range v {
		switch {
		case t.kind == nullTerm:
			texts = append(texts, ifNull)
		case t.kind != textTerm:
			texts = append(texts, wild)
		case !strings.Contains(t.text, fromEnv):
			texts = append(texts, t.text)
		}
	}
	if len(texts) == 0 {
		return []string{wild}
	}
	return texts
}

// settings is the configuration of a backend.
type settings struct {
	*module

	config    value
	overrides map[string]string
}

// get returns a setting, or fallback if it is not set.
func (s settings) get(name, fallback string) value {
	if v, ok := s.overrides[name]; ok {
		return text(v)
	}
	var found value
	for _, t := range s.unwrap(s.config) {
		found = append(found, slices.Concat(s.indexTerm(t, &term{text: name})...)...)
	}
	found = slices.DeleteFunc(found, func(t *term) bool { return t.kind == nullTerm || t.text == fromEnv })
	if len(found) == 0 {
		return text(fallback)
	}
	return s.union(found)
}

// noteProfile records the AWS profile of the root's own backend.
func (s settings) noteProfile() { s.profiles = append(s.profiles, s.get("profile", "")...) }

func (s settings) locations(kinds, workspaces value) []Location {
	var all []Location
	for _, kind := range likely(kinds, wild) {
		for _, workspace := range likely(workspaces, defaultWorkspace) {
			stores, keys := s.address(kind, workspace)
			for _, store := range likely(stores, wild) {
				for _, key := range likely(keys, wild) {
					all = append(all, Location{kind, store, strings.TrimPrefix(path.Clean(key), "/")})
				}
			}
			if len(all) > maxTerms {
				return []Location{{wild, wild, wild}}
			}
		}
	}
	return all
}

// address follows each backend's documented layout of workspaces.
func (s settings) address(kind, workspace string) (store, key value) {
	named := workspace != defaultWorkspace
	suffixed := func(name, separator string) value {
		if !named {
			return s.get(name, wild)
		}
		return s.concat(s.get(name, wild), text(separator+workspace))
	}
	switch kind {
	case "local":
		if key = s.get("path", "terraform.tfstate"); named {
			key = s.concat(s.get("workspace_dir", "terraform.tfstate.d"), text("/"+workspace+"/terraform.tfstate"))
		}
		return text(""), s.mapText(key, func(name string) string {
			if strings.HasPrefix(name, wild) {
				return name
			}
			return s.absolute(name)
		})
	case "s3":
		if key = s.get("key", wild); named {
			key = s.concat(s.get("workspace_key_prefix", "env:"), text("/"+workspace+"/"), key)
		}
		return s.get("bucket", wild), key
	case "gcs":
		return s.get("bucket", wild), s.concat(s.get("prefix", ""), text("/"+workspace))
	case "oss", "cos", "oci":
		return s.get("bucket", wild), s.concat(s.get("prefix", ""), text("/"+workspace+"/"), s.get("key", "terraform.tfstate"))
	case "azurerm":
		return s.concat(s.get("storage_account_name", wild), text("/"), s.get("container_name", wild)), suffixed("key", "env:")
	case "consul":
		return s.get("address", wild), suffixed("path", "-env:")
	case "kubernetes": // the credentials choose the cluster
		return s.concat(unknown(), s.get("namespace", wild)), suffixed("secret_suffix", "/")
	case "pg":
		return s.mapText(s.get("conn_str", wild), database), s.concat(s.get("schema_name", remoteStateType), text("/"+workspace))
	case "http":
		return text(""), s.get("address", wild)
	case "remote":
		inner := settings{module: s.module, config: s.get("workspaces", wild)}
		if key = inner.get("name", ""); key[0].text == "" {
			key = s.concat(inner.get("prefix", ""), text(workspace))
		}
		return s.get("organization", wild), key
	}
	return unknown(), unknown()
}

// database drops the user and options of a connection string, which differ between a
// state's readers and its writer.
func database(conn string) string {
	u, err := url.Parse(conn)
	if err != nil || u.Host == "" {
		return wild
	}
	return u.Host + u.Path
}
