package command

import (
	"strings"
	"testing"
)

func TestHabitsGetAdvice(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"chant plan -d envs/prod":            insteadOfPlanFilter,
		"chant plan -p app -w prod":          insteadOfPlanFilter,
		"chant plan —project=app":            insteadOfPlanFilter,
		"chant apply -p app":                 insteadOfApplyFilter,
		"chant apply prod -d envs/prod":      insteadOfApplyFilter,
		"chant apply -target=a.b":            insteadOfTarget,
		"chant plan -d . -- -target a.b":     insteadOfPlanFilter + ". Also, " + insteadOfTarget,
		"chant plan -- -destroy":             insteadOfDestroy,
		"chant plan -- -var a=b":             insteadOfVariable,
		"chant plan -- -refresh-only":        insteadOfRefresh,
		"chant plan -- -replace=a.b":         insteadOfReplace,
		"chant apply --auto-merge-disabled":  insteadOfOtherFlags,
		"chant import a.b i-1":               insteadOfImport,
		"chant state rm a.b":                 insteadOfStateRm,
		"Chant State mv a.b a.c":             insteadOfStateMv,
		"chant destroy":                      insteadOfDestroy,
		"chant taint a.b":                    insteadOfReplace,
		"chant force-unlock 1":               insteadOfForceUnlock,
		"chant unlock -p app":                insteadOfForceUnlock,
		"chant approve_policies --clear-all": insteadOfPolicies,
	} {
		if p := Parse(line, ""); len(p.Commands) > 0 || len(p.Near) != 1 || !strings.HasSuffix(p.Near[0].Why, want) {
			t.Errorf("%s: %+v", line, p)
		}
	}
	for _, prose := range []string{"chant state is in git", "chant imports the file"} {
		if p := Parse(prose, ""); len(p.Commands)+len(p.Near) > 0 {
			t.Errorf("%s: %+v", prose, p)
		}
	}
}
