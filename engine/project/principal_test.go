package project

import "testing"

func TestApproversMayBeOnALocalForge(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"forgejo@localhost:3000:lead", "forgejo@gitea:3000:@acme/ops", "gitlab@localhost:lead"} {
		if problem := badPrincipal(who); problem != "" {
			t.Errorf("%s: %s", who, problem)
		}
	}
}
