package scaffold

// warnAboutObstacles names what a root needs from outside its files.
func (res *findings) warnAboutObstacles(r *Root) {
	needs := r.outline.Needs
	if r.outline.State.Backend() == "remote" {
		res.warn("remote-runs", "These roots use HCP Terraform or Terraform Enterprise. chant cannot apply a workspace that runs remotely, and does not get its variables. Set its execution mode to Local. See docs/guides/hcp-terraform.md.", r.Name)
	}
	if len(needs.Profiles) > 0 {
		res.warn("aws-profile", "Roots use these AWS profiles, and the sandbox has no ~/.aws. List them in AWS_PROFILE_ROLES in the plan and apply credentials.", needs.Profiles...)
	}
	if len(needs.Variables) > 0 {
		res.warnAboutEntry("get-env", `Units read these variables with get_env, which can choose their state or their source. Set each in the root's "envVars" in FILE, or in the credentials if it is secret.`, needs.Variables...)
	}
	if needs.Commands && len(r.Watch) == 0 {
		res.warnAboutEntry("run-cmd", `These units use run_cmd. A change to a file that only the command reads does not plan them: list such files in their "watch" in FILE.`, r.Name)
	}
	if r.Hooks.Any() { // they may supply the files
		return
	}
	if len(needs.Modules) > 0 {
		res.warnAboutEntry("missing-module", `Roots call these modules, which are not in the repository. Commit them, or fetch them with "hooks" in FILE.`, needs.Modules...)
	}
	if len(needs.Encrypted) > 0 {
		res.warnAboutEntry("encrypted-file", `These var files are encrypted. Decrypt them with "hooks" in FILE, or move their values to TF_VAR_ variables in the credentials.`, needs.Encrypted...)
	}
}
