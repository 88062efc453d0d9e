package cli

import "strings"

// plainSettings returns the patterns of provider variables that are not credentials, and that many shells have set.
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
		_, err := h.process().ownCredentials("--plan-credentials", o.PlanCredentials)
		return err
	}
	if !o.ApplyOnMerge && !o.RerunFailed {
		return nil
	}
	var names []string
	for _, pair := range h.process().credentials(o.Run.PassEnv) {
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
