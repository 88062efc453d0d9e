package planning

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stage"
)

// differingVars names the variables that the apply credentials set to another value than
// the plan credentials. Only the names leave this function. other says that the two may differ at all.
func differingVars(ctx context.Context, st *stage.Stage, in PlanInput, plan []string) (names []string, other bool) {
	stored, ok := st.Credentials.(stage.StoredCredentials)
	if !ok {
		return nil, false
	}
	apply := stored.StoredForApply(ctx, in.Site.Repo, in.Env.Name)
	for _, pair := range apply {
		key, _, _ := strings.Cut(pair, "=")
		if name, ok := strings.CutPrefix(key, "TF_VAR_"); ok && !slices.Contains(plan, pair) {
			names = append(names, name)
		}
	}
	return names, apply == nil || !slices.Equal(apply, plan)
}
