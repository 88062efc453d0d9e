package stagetest

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// Layout maps file names to contents. An empty content deletes the file.
type Layout map[string]string

// With adds a file.
func (l Layout) With(name, content string) Layout {
	l[name] = content
	return l
}

// Envs adds a workspace file with the given entries of x-bot.envs.
func (l Layout) Envs(envs string) Layout {
	return l.With("chant.workspace.json", `{"name":"estate","schema":1,"minReader":"0.108.0","x-bot":{"envs":[`+envs+`]}}`)
}

// Component adds a component that applies one root. more has further JSON fields, each followed by a comma.
func (l Layout) Component(name, root, more string) Layout {
	if !strings.Contains(more, "dependsOn") {
		more += `"dependsOn":[],`
	}
	return l.With(name+".component.json", `{"name":"`+name+`",`+more+`"deploy":[{"phase":"Apply","steps":[{"kind":"terraform-apply","root":"`+root+`"}]}]}`)
}

// Roots adds a config file with the given entries of terraform.roots.
func (l Layout) Roots(entries string) Layout {
	return l.With("chant.config.json", `{"terraform":{"roots":{`+entries+`}}}`)
}

// State adds a root whose state has a key in one S3 bucket.
func (l Layout) State(dir, key string) Layout {
	return l.With(dir+"/backend.tf", "terraform {\nbackend \"s3\" {\nbucket = \"b\"\nkey = \""+key+"\"\n}\n}\nresource \"a\" \"b\" {}\noutput \"id\" { value = 1 }\n")
}

// Reads makes a root read a remote state. key is an HCL expression.
func (l Layout) Reads(dir, key string) Layout {
	return l.With(dir+"/read.tf", "data \"terraform_remote_state\" \"s\" {\nbackend = \"s3\"\nconfig = {bucket = \"b\", key = "+key+"}\n}\noutput \"x\" { value = data.terraform_remote_state.s.outputs.id }\n")
}

// Edits returns a change to each of the directories.
func Edits(dirs ...string) Layout {
	l := Layout{}
	for _, dir := range dirs {
		l[dir+"/new.tf"] = "# new"
	}
	return l
}

// Commit pushes the files to a branch, and returns the commit.
func (l Layout) Commit(t *testing.T, remote, branch string) string {
	t.Helper()
	files := map[string][]byte{}
	for name, content := range l {
		files[name] = append([]byte(nil), content...)
	}
	return gittest.Write(t, remote, gittest.Commit{Branch: branch, Files: files})
}
