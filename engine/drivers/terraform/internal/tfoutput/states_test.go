package tfoutput

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// Terraform prints a state that it cannot write anywhere, with all of the root's secrets.
func TestAStateThatIsPrintedIsShownToNobody(t *testing.T) {
	t.Parallel()
	const said = "Error: x\n{\n  \"version\": 4,\n  \"outputs\": {\n    \"secret\": \"hunter2\"\n  }\n}\nError: y\n{\n  \"code\": 403\n}\n{\nend\n"
	const want = "Error: x\n" + StateOmitted + "\nError: y\n{\n  \"code\": 403\n}\n{\nend\n"
	if got := string(WithoutState([]byte(said))); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// OpenTofu prints the state on one line, which arrives in pieces if it is long.
func TestAStateThatIsPrintedInOneLineIsShownToNobody(t *testing.T) {
	t.Parallel()
	const begins = `{"version":4,"serial":1,"lineage":"l","outputs":{"secret":"hunter2"},`
	long := begins + strings.Repeat("x", exec.MaxLine)
	var got []string
	show := ShownLines(func(line string) { got = append(got, line) })
	for _, line := range []string{"Error: x", long, strings.Repeat("hunter2", exec.MaxLine), "hunter2}", "{", begins + "}", `{"code":403}`} {
		show("stderr", line)
	}
	want := []string{"Error: x", StateOmitted, "{", StateOmitted, `{"code":403}`}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if text := string(WithoutState([]byte("Error: x\n" + long + "hunter2}\nhow to go on\n"))); strings.Contains(text, "hunter2") || !strings.HasPrefix(text, "Error: x\n"+StateOmitted+"\n") {
		t.Errorf("people are shown %q", text)
	}
}

// Lines of the other stream may arrive in the middle of the state.
func TestAStateThatIsPrintedIsNotShownBetweenOtherLines(t *testing.T) {
	t.Parallel()
	var got []string
	show := ShownLines(func(line string) { got = append(got, line) })
	for _, line := range []string{"{", `  "version": 4,`, `  "secret": "hunter2"`, `  "more": "hunter3"`, "}", "Error: y"} {
		show("stderr", line)
		show("stdout", "}")
	}
	want := []string{"}", StateOmitted, "}", "}", "}", "}", "Error: y", "}"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
