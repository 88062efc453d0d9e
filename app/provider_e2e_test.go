//go:build e2e || soak

package app_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The serial of a target is known when the target is made, so what reads it is planned
// then, and takes an approval of its own.
func TestAValueKnownOnlyAfterTheApplyTakesItsReaderARound(t *testing.T) {
	t.Parallel()
	w, cloud, tune := newCloudWorld(t)
	defer w.serveTuned(tune)()
	pr := w.proposeFiles("serial", map[string]string{
		"roots/net/targets.tf": inCloud(cloud) + "resource \"probe_target\" \"net\" { name = \"net\" }\noutput \"serial\" { value = probe_target.net.serial }\n",
		"roots/app/targets.tf": inCloud(cloud) + "variable \"serial\" { type = number }\nresource \"probe_target\" \"app\" {\n  name  = \"app\"\n  value = \"reads ${var.serial}\"\n}\n",
		"app.component.json": strings.Replace(w.main("app.component.json"), `"vars": { `,
			`"vars": { "serial": { "stackOutput": { "stack": "net", "name": "serial" } }, `, 1),
	})
	w.approved(pr, "pr-1")
	merge := w.merge(pr)
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "approval at pr-apply-round-2")
	if !made(cloud, "net") || made(cloud, "app") {
		t.Errorf("net is made: %v, app: %v", made(cloud, "net"), made(cloud, "app"))
	}
	line := w.approveLineOf(pr, "green-"+merge[:12]+" pr-apply-round-2")
	must(t)(w.Forge.As(w.Alice).Comment(pr, line))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if text, err := os.ReadFile(filepath.Join(cloud, "app.json")); err != nil || !strings.Contains(string(text), `"value":"reads 1"`) {
		t.Errorf("app is %s, %v", text, err)
	}
}
