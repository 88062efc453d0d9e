package setup

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/engine/drivers/declare"
)

// entry is the stored form of a config.Credentials, whose secrets cannot be encoded.
type entry struct {
	Repository string `json:"repository"`
	Env        string `json:"env"`
	Plan       set    `json:"plan"`
	Apply      set    `json:"apply"`
	// AWSAccount is only in a draft; see nameRoles.
	AWSAccount string `json:"awsAccount,omitempty"`
}

type set struct {
	roles

	Env map[string]string `json:"env,omitempty"`
}

type roles struct {
	AWSRole              string `json:"awsRole,omitempty"`
	GoogleProvider       string `json:"googleProvider,omitempty"`
	GoogleServiceAccount string `json:"googleServiceAccount,omitempty"`
	AzureTenant          string `json:"azureTenant,omitempty"`
	AzureClient          string `json:"azureClient,omitempty"`
	VaultRole            string `json:"vaultRole,omitempty"`
}

type roleField struct {
	Name, Label string
	Value       *string
}

func (r *roles) fields() []roleField {
	return []roleField{
		{"awsRole", "AWS role ARN", &r.AWSRole},
		{"googleProvider", "Google workload identity provider", &r.GoogleProvider},
		{"googleServiceAccount", "Google service account", &r.GoogleServiceAccount},
		{"azureTenant", "Azure tenant ID", &r.AzureTenant},
		{"azureClient", "Azure client ID", &r.AzureClient},
		{"vaultRole", "Vault role", &r.VaultRole},
	}
}

func (s *set) empty() bool { return s.roles == roles{} && len(s.Env) == 0 }

// entryView has the names of the variables, and never their values.
type entryView struct {
	ID, Repository, Env, AWSAccount string
	// Found marks an empty entry for an environment that the scan found.
	Saved, Found, Open bool
	Sets               []setView
	Need               scaffold.Need
}

type setView struct {
	ID, Title string
	Roles     []roleField
	HasRole   bool
	Names     []string
}

func entryID(i int) string { return "c" + strconv.Itoa(i) }

// entryViews adds an empty entry for each scanned environment that may need one, and a last one for any other.
func entryViews(entries []entry, found scans, selected []string, defaultEnv string) (views []entryView) {
	show := func(id, title string, s set) setView {
		return setView{id, title, s.fields(), s.roles != roles{}, slices.Sorted(maps.Keys(s.Env))}
	}
	all := slices.Concat(entries, missingEntries(entries, found, selected), []entry{{Env: defaultEnv}})
	onlyPlace := len(all) == 1 && !found.needNothing(selected)
	for i, e := range all {
		id := entryID(i)
		saved := i < len(entries)
		views = append(views, entryView{
			ID: id, Repository: e.Repository, Env: e.Env, AWSAccount: e.AWSAccount,
			Saved: saved, Found: !saved && e.Repository != "", Open: saved || onlyPlace || hasName(selected, e.Repository),
			Sets: []setView{show(id+"plan", "Plan", e.Plan), show(id+"apply", "Apply", e.Apply)},
			Need: found.needOf(e.Repository, e.Env),
		})
	}
	return views
}

// missingEntries returns an empty entry for each scanned environment that may need credentials and has none. Those of the
// selected repositories come first.
func missingEntries(entries []entry, found scans, selected []string) []entry {
	var first, others []entry
	for _, name := range slices.Sorted(maps.Keys(found)) {
		for _, env := range found[name].Envs {
			switch {
			case found.needOf(name, env).None:
			case slices.ContainsFunc(entries, func(e entry) bool { return strings.EqualFold(e.Repository, name) && e.Env == env }):
			case hasName(selected, name):
				first = append(first, entry{Repository: name, Env: env})
			default:
				others = append(others, entry{Repository: name, Env: env})
			}
		}
	}
	return append(first, others...)
}

// readCredentials puts the form into the draft even if it has mistakes, so that secrets need not be entered again.
func (v *session) readCredentials(r *http.Request) error {
	// Entries are matched by position, so an older form could move secrets to another environment.
	if r.PostForm.Has("revision") && field(r, "revision") != strconv.Itoa(v.Revision) {
		return errors.New("this form was out of date, and nothing was changed; check it and send it again")
	}
	v.Revision++
	var errs []error
	var entries []entry
	shown := slices.Clone(v.Draft.Credentials)
	for r.PostForm.Has(entryID(len(shown)) + "env") {
		shown = append(shown, entry{})
	}
	for i, e := range shown {
		id := entryID(i)
		if r.PostForm.Has(id + "remove") {
			continue
		}
		var err error
		if r.PostForm.Has(id + "env") {
			e.Repository, e.Env, e.AWSAccount = field(r, id+"repository"), field(r, id+"env"), field(r, id+"awsAccount")
			err = errors.Join(e.Plan.read(r, id+"plan", "plan variables of "+e.Env), e.Apply.read(r, id+"apply", "apply variables of "+e.Env))
		}
		if err != nil || e.AWSAccount != "" || !e.Plan.empty() || !e.Apply.empty() {
			entries, errs = append(entries, e), append(errs, err)
		}
	}
	v.Draft.Credentials = entries
	return errors.Join(errs...)
}

func (s *set) read(r *http.Request, id, what string) error {
	for _, f := range s.fields() {
		*f.Value = field(r, id+f.Name)
	}
	// Browsers send CRLF, also inside a quoted value.
	vars, err := declare.ParseDotenv([]byte(strings.ReplaceAll(r.PostFormValue(id+"vars"), "\r\n", "\n")))
	if err != nil {
		return fmt.Errorf("%s, %w; paste that field again", what, err)
	}
	if s.Env == nil {
		s.Env = map[string]string{}
	}
	for _, name := range r.PostForm[id+"unset"] {
		delete(s.Env, name)
	}
	for _, v := range vars {
		s.Env[v.Name] = v.Value
	}
	return nil
}

// checkServed refuses credentials that nothing would use.
func checkServed(entries []entry, served []string) (err error) {
	for _, e := range entries {
		if !hasName(served, e.Repository) && !hasName(served, path.Dir(e.Repository)+"/*") {
			err = errors.Join(err, fmt.Errorf("the credentials of %s are for %q, which is not selected; select it, or change or remove them", e.Env, e.Repository))
		}
	}
	return err
}
