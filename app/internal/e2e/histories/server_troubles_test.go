//go:build e2e || soak

package histories

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The reader follows an output of its upstream, so an edit there is due in both roots.
const (
	upstreamRoot  = "prod-db"
	readerRoot    = "prod-dns"
	readResource  = readerRoot + "/record"
	outputFile    = "envs/prod/db/output.tf"
	readerFile    = "envs/prod/dns/record.tf"
	outputText    = "output \"disk\" {\n  value = terraform_data.disk.output\n}\n"
	knownOutput   = "output \"disk\" {\n  value = terraform_data.disk.input\n}\n"
	versionOutput = "output \"disk\" {\n  value = split(\"=\", terraform_data.disk.output)[1]\n}\n"
	outageFile    = "state/outage"
)

var diskVersion = regexp.MustCompile(upstreamRoot + `/disk(=\d+)`)

func newReader(world string) checkout {
	files := newRoot(world, readerRoot, 0)
	files[readerFile] = readerText(world, fmt.Sprintf(`replace(data.terraform_remote_state.db.outputs.disk, "%s/disk", %q)`, upstreamRoot, readResource))
	return files
}

func readerText(world, value string) string {
	const remoteState = "data \"terraform_remote_state\" \"db\" {\n  backend = \"local\"\n  config  = { path = %q }\n}\n"
	return fmt.Sprintf(remoteState, filepath.Join(world, stateFile(upstreamRoot))) + resource("record", value)
}

// passOutputOn has the upstream output only the version of its disk, which the reader then uses without computing.
func passOutputOn(w *serverWorld, files checkout) {
	files[outputFile] = versionOutput
	files[readerFile] = readerText(w.dir, `"`+readResource+`=${data.terraform_remote_state.db.outputs.disk}"`)
	// The outputs come first in a state.
	state := strings.Replace(string(w.read(stateFile(upstreamRoot))), upstreamRoot+"/disk=0", "0", 1)
	w.write(".", checkout{stateFile(upstreamRoot): state})
}

// showsReader reports whether the note of a change to the upstream must show what follows for the reader.
func (h serverHistory) showsReader() bool { return h.has(withKnownOutput) || h.has(withPreview) }

// readerInput returns the value that the reader has once it has followed its upstream, or "" without a reader.
func (c checkout) readerInput() input {
	if c[readerFile] == "" {
		return ""
	}
	return readerInputOf(input(c["envs/prod/db/disk.tf"]))
}

func readerInputOf(disk input) input {
	return input(readResource + diskVersion.FindStringSubmatch(string(disk))[1])
}

// failureLog has the inputs of a root that have ever failed to apply.
func failureLog(root string) string { return stateFile(root) + ".failed" }

// failingText is resourceText for a value that cannot apply during an outage.
func failingText(world, name string, version int) string {
	value := fmt.Sprintf("%s=%d", name, version)
	return fmt.Sprintf(`resource "terraform_data" "%[1]s" {
  input      = "%[2]s"
  depends_on = [terraform_data.%[1]s_check]
}

resource "terraform_data" "%[1]s_check" {
  triggers_replace = %[3]d
  provisioner "local-exec" {
    command = "if test -e '%[4]s'; then echo '%[2]s' >>'%[5]s'; exit 1; fi"
  }
}
`, filepath.Base(name), value, version, filepath.Join(world, outageFile), filepath.Join(world, failureLog(filepath.Dir(name))))
}

// hasFailed reports whether a root failed to apply a value that is still due.
func (j *serverJudge) hasFailed(root string) bool {
	return slices.ContainsFunc(inputsOf(root, without(j.failed, j.deployed)), func(i input) bool { return slices.Contains(j.tip().inputs, i) })
}
