package scaffold

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// rootEntry is an item of terraform.roots.
type rootEntry struct {
	Entry
	Env   string   `json:"env,omitempty"`
	Guess []string `json:"guess,omitempty"`
}

// render fills in the files, and checks that they load and deploy every new root.
func (s *scanner) render() error {
	policies, err := s.newPolicies()
	if err != nil {
		return err
	}
	if err := s.renderWorkspace(policies); err != nil {
		return err
	}
	if err := s.renderRoots(); err != nil {
		return err
	}
	s.renderManifests()
	s.proposeOwners(policies)
	w, err := s.load(s.pending())
	if err != nil {
		return fmt.Errorf("nothing was written, because the inferred declaration does not load\n%w", err)
	}
	s.describeRules(w.Declaration)
	s.describeNeeds(w)
	claims := map[string]string{}
	for _, p := range w.Projects {
		if p.Dir == "." {
			claims = p.Claims()
		}
	}
	for _, r := range s.added() {
		if claims[r.Name] == "" {
			return fmt.Errorf("nothing was written, because root %s would not be deployed; %s", r.Name, settings.PlainRoots(s.existing.configFile).Add())
		}
	}
	return nil
}

func (s *scanner) pending() map[string][]byte {
	pending := map[string][]byte{}
	for _, f := range s.result.Files {
		pending[f.Name] = []byte(f.Content)
	}
	return pending
}

func (s *scanner) load(pending map[string][]byte) (*project.Workspace, error) {
	return tfscan.Load(s.Dir, declare.Options{Pending: pending})
}

// put records a file's new content, unless that is what it has. It replaces an earlier record.
func (s *scanner) put(name, content string) {
	at := slices.IndexFunc(s.result.Files, func(f File) bool { return f.Name == name })
	if at >= 0 {
		s.result.Files = slices.Delete(s.result.Files, at, at+1)
	} else {
		at = len(s.result.Files)
	}
	action := "create"
	if old, exists := s.existing.present[name]; exists && string(old) == content {
		return
	} else if exists && s.Force {
		action = "replace"
	} else if exists {
		action = "update"
	}
	s.result.Files = slices.Insert(s.result.Files, at, File{name, action, content})
}

// block writes a JSON object or list with one item on each line.
func block(brackets, indent string, items ...string) string {
	return brackets[:1] + "\n" + indent + "  " + strings.Join(items, ",\n"+indent+"  ") + "\n" + indent + brackets[1:]
}

func member(name, value string) string { return encode(name) + ": " + value }

func (s *scanner) renderWorkspace(policies []string) error {
	if s.existing.workspace != nil {
		return s.extendWorkspace(policies)
	}
	s.put(s.existing.workspaceFile, s.workspaceText(policies))
	return nil
}

// workspaceText is a new declaration.
func (s *scanner) workspaceText(policies []string, owners ...string) string {
	var envs []string
	for _, env := range s.newEnvs() {
		envs = append(envs, encode(env))
	}
	_, name := s.remote()
	top := []string{
		member("name", encode(cmp.Or(slug(name, 40), slug(filepath.Base(s.Dir), 40), "infra"))),
		member("schema", "1"), member("security", `["review-rules"]`),
	}
	bot := []string{member("note", `"combined"`), member("defaults", encode(s.newDefaults())), member("envs", block("[]", "    ", envs...))}
	if len(owners) > 0 {
		bot = append(bot, member("owners", block("[]", "    ", owners...)))
	}
	if len(policies) > 0 {
		bot = append(bot, member("policies", block("[]", "    ", policies...)))
	}
	if s.result.GreenOnMerge {
		bot = slices.Insert(bot, 0, member("greenOnMerge", "true"))
	} else {
		top = append(top, member("ci", block("{}", "  ", member("green", block("{}", "    ",
			member("branch", encode(s.result.Branch)), member("phases", `{"ci": `+encode(s.result.Required)+"}"), member("require", `["ci"]`))))))
	}
	top = append(top, member("x-bot", block("{}", "  ", bot...)))
	return block("{}", "", top...) + "\n"
}

func (s *scanner) extendWorkspace(policies []string) error {
	e := s.existing
	doc := &document{name: e.workspaceFile, text: string(e.present[e.workspaceFile])}
	s.addEnvs(doc)
	if len(policies) > 0 {
		doc.addAt([]string{"x-bot", "policies"}, "[]", policies...)
	}
	s.put(doc.name, doc.text)
	return doc.err
}

// renderRoots adds plain roots. A project that has component files and no plain roots gets a
// file for each new root, because the setting would also deploy the roots that it leaves unclaimed.
func (s *scanner) renderRoots() error {
	config, added := s.existing.project.Config, s.added()
	if len(added)+len(s.exclude) == 0 || len(s.result.Manifests) > 0 {
		return nil
	}
	plain := config == nil || config.Terraform != nil && config.Terraform.PlainRoots
	var entries []string
	for _, r := range slices.DeleteFunc(added, func(r *Root) bool { return r.Rule != "" }) {
		entry, vars := rootEntry{r.Entry, s.envField(r), r.Guess}, ""
		if len(r.vars) > 0 {
			vars = ", " + member("vars", encode(r.vars))
		}
		if !plain || vars != "" {
			entry.DependsOn = nil
			s.put(r.Name+".component.json", block("{}", "", member("name", encode(r.Name)), member("dependsOn", encode(append([]string{}, r.DependsOn...))),
				member("deploy", `[{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": `+encode(r.Name)+vars+"}]}]"))+"\n")
		}
		entries = append(entries, member(r.Name, encode(entry)))
	}
	name := s.existing.configFile
	if config == nil {
		s.put(name, s.configText(s.rules, entries))
		return nil
	}
	doc := &document{name: name, text: string(s.existing.present[name])}
	if len(entries) > 0 {
		doc.addAt([]string{"terraform", "roots"}, "{}", entries...)
	}
	for _, glob := range s.exclude {
		doc.addAt([]string{"terraform", "exclude"}, "[]", encode(glob))
	}
	s.put(name, doc.text)
	return doc.err
}

// Write writes the files to the checkout. It refuses to create a file that exists, before it
// writes any.
func (r *Result) Write(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, f := range r.Files {
		if _, err := root.Lstat(f.Name); err == nil && f.Action == "create" {
			return fmt.Errorf("nothing was written, because %s exists; rename it and run again", f.Name)
		}
	}
	for _, f := range r.Files {
		if err := root.WriteFile(f.Name, []byte(f.Content), 0o644); err != nil {
			return err
		}
	}
	return nil
}
