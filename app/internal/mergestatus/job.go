package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
)

// Trouble is why one of the server's jobs makes no progress.
type Trouble struct {
	// Kind is the kind of job, and Ref is the ID to search for in the log.
	Kind string `json:"kind"`
	Ref  string `json:"ref"`
	// Holder is the host that has the environment's lease, if the job waits for it.
	Holder string `json:"holder,omitempty"`
	// Cause is a short description. It never quotes the error, which may contain a secret.
	Cause string `json:"cause,omitempty"`
	// Ledger is what happened to the ledger, if the job's clone no longer trusts it.
	Ledger string `json:"ledger,omitempty"`
}

// Wait describes the trouble.
func (t Trouble) Wait() Wait {
	if t.Ledger != "" {
		return WaitForLedger(t.Ledger)
	}
	if t.Holder != "" {
		return Wait{ReasonLease, false, "waits for another apply, on " + t.Holder,
			"Another command holds this environment's lease, on " + note.Inline(t.Holder) + ". The apply starts when that ends, or stops renewing the lease.\n"}
	}
	return Wait{ReasonJobFailing, true, "the server's " + t.Kind + " job keeps failing: " + t.Cause + ", ref " + t.Ref + "; retrying",
		"The server's " + t.Kind + " job keeps failing: " + note.Text(t.Cause) + ". It is retried automatically. The operator finds the error in the log, as " + note.Inline(t.Ref) + ".\n"}
}

// WaitForLedger describes a ledger that "was rewound" or "has diverged".
func WaitForLedger(trouble string) Wait {
	return Wait{ReasonLedger, true, "the ledger " + trouble + ": blocked until chant's operator restores it, or runs `chant ledger accept`",
		"The ledger " + trouble + ": someone may have reset or deleted `chant/lifecycle`, so it may lack a revocation. " +
			"chant's operator can restore it from the server's clone, or run `chant ledger accept` on every replica and worker. See docs/guides/troubleshooting.md.\n"}
}

// WaitForWorker describes a job whose pool has no worker. An autoscaler may be about to start one.
func WaitForWorker(pool string) Wait {
	return Wait{ReasonNoWorker, false, "waits for the pool " + pool + ", which has no worker; chant's operator can start one",
		"The pool " + note.Inline(pool) + " has no worker, and its jobs run nowhere else. They start when chant's operator runs " + note.Inline("chant serve --pool "+pool) + ".\n"}
}
