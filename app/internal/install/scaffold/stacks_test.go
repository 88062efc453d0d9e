package scaffold

import (
	"fmt"
	"strings"
	"testing"
)

func TestOneRuleDeclaresTheUnitsOfNestedStacks(t *testing.T) {
	t.Parallel()
	block := func(kind, name string) string {
		return fmt.Sprintf("%s %q {\nsource = \"${get_repo_root()}/catalog/%[1]s\"\npath = %[2]q\n}\n", kind, name)
	}
	for _, tt := range []struct{ dir, stack, match string }{
		{"prod", block("unit", "db"), "prod/.terragrunt-stack/{app...}"},
		{"prod", block("stack", "mail"), "prod/.terragrunt-stack/{app...}"},
		{"prod", block("unit", "db") + block("stack", "mail"), "prod/.terragrunt-stack/{app...}"},
		{"live", block("stack", "dev") + block("stack", "prod"), "live/.terragrunt-stack/{env}/.terragrunt-stack/{app...}"},
	} {
		dir := t.TempDir()
		write(t, dir, "catalog/unit/terragrunt.hcl", "")
		write(t, dir, "catalog/unit/main.tf", plainCode)
		if strings.Contains(tt.stack, "catalog/stack") {
			write(t, dir, "catalog/stack/terragrunt.stack.hcl", block("unit", "queue"))
		}
		write(t, dir, tt.dir+"/terragrunt.stack.hcl", tt.stack)
		r, err := run(t, Options{Dir: dir})
		if err != nil || len(r.Roots) != strings.Count(tt.stack, "source") {
			t.Fatalf("%s: %+v, %v", tt.stack, r, err)
		}
		for _, root := range r.Roots {
			if root.Rule != tt.match {
				t.Errorf("%s has the rule %q, want %s", root.Dir, root.Rule, tt.match)
			}
		}
	}
}
