package cli

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
)

// pollerCredentials keeps the process's own variables from all code that no gate has let through.
type pollerCredentials struct{ plan, apply jobCredentials }

// For implements stage.Credentials.
func (c pollerCredentials) For(_ context.Context, _ engine.Repo, _ string, kind stage.CredentialKind) ([]string, error) {
	if kind == stage.ForApply {
		return c.apply, nil
	}
	return c.plan, nil
}

// StoredForApply implements stage.ApplySet. An empty set is known, so it is not nil.
func (c pollerCredentials) StoredForApply(context.Context, stage.Access) []string {
	return append([]string{}, c.apply...)
}

// plainSettings give no access, and many shells have them.
func plainSettings() []string {
	return []string{
		"*_REGION", "*_ZONE", "*_PROJECT", "AWS_ENDPOINT_URL*", "AWS_CA_BUNDLE", "AWS_EC2_METADATA_DISABLED", "AWS_PAGER",
		"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID",
	}
}

// checkPlanCredentials refuses a poller that would hand the credentials of its applies to a plan.
// That includes one with --no-plan, which plans merged code before its gate opens.
func (o CIServeOptions) checkPlanCredentials(h *Host) error {
	if o.PlanCredentials != "" {
		_, err := h.ownCredentials("--plan-credentials", o.PlanCredentials)
		return err
	}
	if !o.ApplyOnMerge && !o.RerunFailed {
		return nil
	}
	var names []string
	for _, pair := range h.credentials(o.Run.PassEnv) {
		name, _, _ := strings.Cut(pair, "=")
		if !matchesAny(plainSettings(), name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return Misuse("this poller can apply, and its plans would run unapproved code with the same credentials (%s); "+
		"write read-only ones to a file, and add --plan-credentials FILE", strings.Join(names, ", "))
}
