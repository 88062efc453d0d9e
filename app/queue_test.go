//go:build e2e || soak

package app_test

import "testing"

// A merge queue waits for the required statuses of a commit of its own, and gives
// up after a while.
func TestAMergeQueueIsAnsweredAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stop := w.serve()
	defer stop()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root, 1 resource to change")
	head, err := w.Repo.QueueGroup(w.Bob, pr)
	if err != nil {
		t.Fatal(err)
	}
	w.awaitStatus(head, "chant/plan", "success", "in the merge queue")
	w.awaitStatus(head, "chant/apply", "success", "in the merge queue")

	must(t)(nil, w.Repo.ForcePush("main", head, w.Alice))
	w.awaitStatus(head, "chant/apply", "pending", "")
	w.sweep() // the queue's branch is still there
	w.awaitStatus(head, "chant/apply", "pending", "")
}
