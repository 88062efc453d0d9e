package scaffold

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/snippet"
)

// renderer writes the inferred declaration as the text of files.
type renderer struct {
	checkout  *checkout
	existing  *existing
	layout    *layout
	policies  *policyImporter
	rootRules *ruleProposer
	result    *findings
	force     bool // existing files are replaced

	ownersProblems []string // why CODEOWNERS is not used
}

// rootEntry is an item of terraform.roots.
type rootEntry struct {
	Entry
	Env   string   `json:"env,omitempty"`
	Guess []string `json:"guess,omitempty"`
}

// render fills in the files, and checks that they load and deploy every new root.
func (rd *renderer) render() error {
	policies, err := rd.policies.newPolicies()
	if err != nil {
		return err
	}
	if err := rd.renderWorkspace(policies); err != nil {
		return err
	}
	if err := rd.renderRoots(); err != nil {
		return err
	}
	rd.renderManifests()
	rd.proposeOwners(policies)
	w, err := rd.checkout.load(rd.result.pending())
	if err != nil {
		return fmt.Errorf("nothing was written, because the inferred declaration does not load\n%w", err)
	}
	rd.describeRules(w.Declaration)
	rd.result.describeNeeds(w)
	claims := map[string]string{}
	for _, p := range w.Projects {
		if p.Dir == "." {
			claims = p.Claims()
		}
	}
	for _, r := range rd.result.added() {
		if claims[r.Name] == "" {
			return fmt.Errorf("nothing was written, because root %s would not be deployed; %s", r.Name, snippet.PlainRoots(rd.existing.configFile).Add())
		}
	}
	return nil
}

// put records a file's new content, unless that is what it has. It replaces an earlier record.
func (rd *renderer) put(name, content string) {
	at := slices.IndexFunc(rd.result.Files, func(f File) bool { return f.Name == name })
	if at >= 0 {
		rd.result.Files = slices.Delete(rd.result.Files, at, at+1)
	} else {
		at = len(rd.result.Files)
	}
	action := "create"
	if old, exists := rd.existing.present[name]; exists && string(old) == content {
		return
	} else if exists && rd.force {
		action = "replace"
	} else if exists {
		action = "update"
	}
	rd.result.Files = slices.Insert(rd.result.Files, at, File{name, action, content})
}

// block writes a JSON object or list with one item on each line.
func block(brackets, indent string, items ...string) string {
	return brackets[:1] + "\n" + indent + "  " + strings.Join(items, ",\n"+indent+"  ") + "\n" + indent + brackets[1:]
}

func member(name, value string) string { return encode(name) + ": " + value }

func (rd *renderer) renderWorkspace(policies []string) error {
	if rd.existing.workspace != nil {
		return rd.extendWorkspace(policies)
	}
	rd.put(rd.existing.workspaceFile, rd.workspaceText(policies))
	return nil
}

// workspaceText is a new declaration.
func (rd *renderer) workspaceText(policies []string, owners ...string) string {
	var envs []string
	for _, env := range rd.newEnvs() {
		envs = append(envs, encode(env))
	}
	_, name := rd.checkout.remote()
	top := []string{
		member("name", encode(cmp.Or(slug(name, 40), slug(filepath.Base(rd.checkout.dir), 40), "infra"))),
		member("schema", "1"), member("security", `["review-rules"]`),
	}
	bot := []string{member("note", `"combined"`), member("defaults", encode(rd.result.newDefaults())), member("envs", block("[]", "    ", envs...))}
	if len(owners) > 0 {
		bot = append(bot, member("owners", block("[]", "    ", owners...)))
	}
	if len(policies) > 0 {
		bot = append(bot, member("policies", block("[]", "    ", policies...)))
	}
	if rd.result.GreenOnMerge {
		bot = slices.Insert(bot, 0, member("greenOnMerge", "true"))
	} else {
		top = append(top, member("ci", block("{}", "  ", member("green", block("{}", "    ",
			member("branch", encode(rd.result.Branch)), member("phases", `{"ci": `+encode(rd.result.Required)+"}"), member("require", `["ci"]`))))))
	}
	top = append(top, member("x-bot", block("{}", "  ", bot...)))
	return block("{}", "", top...) + "\n"
}

func (rd *renderer) extendWorkspace(policies []string) error {
	e := rd.existing
	doc := &document{name: e.workspaceFile, text: string(e.present[e.workspaceFile])}
	rd.addEnvs(doc)
	if len(policies) > 0 {
		doc.addAt([]string{"x-bot", "policies"}, "[]", policies...)
	}
	rd.put(doc.name, doc.text)
	return doc.err
}

// renderRoots adds plain roots. A project that has component files and no plain roots gets a
// file for each new root, because the setting would also deploy the roots that it leaves unclaimed.
func (rd *renderer) renderRoots() error {
	config, added := rd.existing.project.Config, rd.result.added()
	if len(added)+len(rd.rootRules.exclude) == 0 || len(rd.result.Manifests) > 0 {
		return nil
	}
	plain := config == nil || config.Terraform != nil && config.Terraform.PlainRoots
	var entries []string
	for _, r := range slices.DeleteFunc(added, func(r *Root) bool { return r.Rule != "" }) {
		entry, vars := rootEntry{r.Entry, rd.existing.envField(r), r.Guess}, ""
		if len(r.vars) > 0 {
			vars = ", " + member("vars", encode(r.vars))
		}
		if !plain || vars != "" {
			entry.DependsOn = nil
			rd.put(r.Name+".component.json", block("{}", "", member("name", encode(r.Name)), member("dependsOn", encode(append([]string{}, r.DependsOn...))),
				member("deploy", `[{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": `+encode(r.Name)+vars+"}]}]"))+"\n")
		}
		entries = append(entries, member(r.Name, encode(entry)))
	}
	name := rd.existing.configFile
	if config == nil {
		rd.put(name, rd.rootRules.configText(rd.rootRules.rules, entries))
		return nil
	}
	doc := &document{name: name, text: string(rd.existing.present[name])}
	if len(entries) > 0 {
		doc.addAt([]string{"terraform", "roots"}, "{}", entries...)
	}
	for _, glob := range rd.rootRules.exclude {
		doc.addAt([]string{"terraform", "exclude"}, "[]", encode(glob))
	}
	rd.put(name, doc.text)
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
