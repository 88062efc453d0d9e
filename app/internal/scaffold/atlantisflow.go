package scaffold

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/looseyaml"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// importWorkflow takes var files and backend settings from a project's workflow.
func (a *atlantis) importWorkflow(r *Root, d *directory, name string) {
	flow := a.top.Get("workflows").Get(name)
	for _, stage := range looseyaml.Fields(flow) {
		for _, step := range looseyaml.List(stage.Value.Get("steps")) {
			a.importStep(r, "workflow "+name+": "+stage.Name, stage.Name == "plan", step)
		}
	}
	// Atlantis passes this file by itself, last.
	if file := "env/" + cmp.Or(r.Workspace, "default") + ".tfvars"; a.has(path.Join(r.Dir, file)) && !slices.Contains(r.VarFiles, file) {
		r.VarFiles = append(r.VarFiles, file)
	}
	if flow == nil && name != "" && name != "default" {
		a.lose("workflow "+name, "it is defined on the Atlantis server; compare its var files and backend settings with the roots")
	}
	if flow == nil && d.Unit == nil && len(r.VarFiles) == 0 { // the server's workflow may pass the usual files
		sets := a.fileSetsOf(d)
		label := cmp.Or(r.label, envOfLabel(r.project.name), envOfLabel(name))
		if label != "" && (sets.vars[label] != nil || sets.backends[label] != nil) {
			usual := sets.root(r.Dir, label)
			r.VarFiles, r.BackendFiles, r.label = usual.VarFiles, usual.BackendFiles, label
			a.warn("assumed-files", "atlantis.yaml names no var or backend files for these projects, so those named after their environments are used.", cmp.Or(r.project.name, r.Dir))
		}
	}
	if files := slices.Concat(r.BackendFiles, r.VarFiles); r.label == "" && len(files) > 0 {
		r.label = envOfLabel(labelOf(files[len(files)-1]))
	}
}

var fileFlag = regexp.MustCompile(`--?(var-file|backend-config)[= ]+((?:"[^"]*"|'[^']*'|[^\s;&|"'])+)`)

func (a *atlantis) importStep(r *Root, what string, plans bool, step *project.Node) {
	for _, f := range step.Fields {
		switch f.Name {
		case "run":
			command := cmp.Or(looseyaml.Text(f.Value), looseyaml.Text(f.Value.Get("command")))
			if plans {
				a.importFlags(r, what, command)
			}
			// Only the program is shown, because arguments may hold secrets.
			words := slices.DeleteFunc(strings.Fields(command), func(word string) bool { return strings.Contains(word, "=") })
			if len(words) > 0 {
				a.lose(what+": run "+words[0], "chant runs init, plan and apply itself, and no custom commands; move other work to CI")
			}
		case "env", "multienv":
			a.lose(strings.TrimSpace(what+": "+f.Name+" "+looseyaml.Text(f.Value.Get("name"))), "set variables in the environment's credentials")
		default:
			args := strings.Join(looseyaml.Texts(f.Value.Get("extra_args")), " ")
			if plans {
				a.importFlags(r, what, args)
			}
			for arg := range strings.FieldsSeq(fileFlag.ReplaceAllString(args, "")) {
				if flag, _, _ := strings.Cut(arg, "="); strings.HasPrefix(flag, "-") {
					a.lose(what+": extra_args "+flag, "chant passes only var files and backend settings")
				}
			}
		}
	}
	if name := looseyaml.Text(step); name == "policy_check" || step.Get("policy_check") != nil {
		a.lose(what, "run policy checks in CI and require them in ci.green")
	}
}

func (a *atlantis) importFlags(r *Root, what, args string) {
	known := map[string]string{
		"WORKSPACE": cmp.Or(r.Workspace, "default"), "PROJECT_NAME": r.project.name, "REPO_REL_DIR": r.Dir, "DIR": ".", "PWD": ".",
	}
	for _, m := range fileFlag.FindAllStringSubmatch(args, -1) {
		value := os.Expand(strings.NewReplacer(`"`, "", "'", "").Replace(m[2]), func(name string) string { return cmp.Or(known[name], "$"+name) })
		key, setting, isSetting := strings.Cut(value, "=")
		file, shown := path.Clean(value), what+": -"+m[1]+" "+key
		switch {
		case strings.ContainsAny(value, "$`"):
			a.lose(shown, "its value comes from the server's environment")
		case m[1] == "backend-config" && isSetting && secretSetting.MatchString(key):
			a.lose(shown, "it may be a secret; set it in the environment's credentials")
		case m[1] == "backend-config" && isSetting:
			if r.BackendConfig == nil {
				r.BackendConfig = map[string]string{}
			}
			r.BackendConfig[key] = setting
		case path.IsAbs(file) || !a.has(path.Join(r.Dir, file)):
			a.lose(r.project.shown+": -"+m[1]+" "+file, "the repository has no such file")
		case slices.Contains(r.VarFiles, file), slices.Contains(r.BackendFiles, file):
		case m[1] == "var-file":
			r.VarFiles = append(r.VarFiles, file)
		default:
			data, _ := fs.ReadFile(a.fsys, path.Join(r.Dir, file))
			if _, err := declare.ParseBackendFile(data, path.Join(r.Dir, file)); err != nil {
				a.lose(shown, err.Error())
			} else {
				r.BackendFiles = append(r.BackendFiles, file)
			}
		}
	}
}

var secretSetting = regexp.MustCompile(`password|token|secret_key|access_key|client_secret|conn_str|credentials|encryption_key|customer_key`)
