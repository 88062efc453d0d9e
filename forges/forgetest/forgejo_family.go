package forgetest

import "net/http"

// family has the differences between Forgejo 11 and Gitea 1.26.
type family struct {
	// headers are the forge names that prefix a delivery's headers, such as Gitea in X-Gitea-Event.
	headers []string
	// actions is the login of the account CI reports as.
	actions string
	// moved is the status of the redirect from a former name.
	moved int
	// fullTags: create and delete name a tag as refs/tags/x, and not as x.
	fullTags bool
	// statusEvent says that a commit status sends a webhook.
	statusEvent bool
	// skipped is the state of a job that was skipped.
	skipped string
	// flow says that a pull request has the field "flow", which is 1 if it was opened without a branch.
	flow bool
	// lowestUnit: a team's overall level is the lowest of its units, instead of none.
	lowestUnit bool
	// workflowDirs have the workflows that the server reads.
	workflowDirs []string
}

func forgejo11() family {
	return family{
		headers: []string{"Forgejo", "Gitea", "Gogs", "GitHub"}, actions: "forgejo-actions",
		moved: http.StatusTemporaryRedirect, fullTags: true, skipped: "success", flow: true, lowestUnit: true,
		workflowDirs: []string{".forgejo", ".gitea", ".github"},
	}
}

func gitea126() family {
	return family{
		headers: []string{"Gitea", "Gogs", "GitHub"}, actions: "gitea-actions",
		moved: http.StatusMovedPermanently, statusEvent: true, skipped: "skipped",
		workflowDirs: []string{".gitea", ".github"},
	}
}
