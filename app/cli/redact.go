package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/redacting"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// RedactOptions are those of `chant ledger redact`.
type RedactOptions struct {
	Reason   string   `placeholder:"TEXT" help:"Why the values are removed. It is stored on the ledger."`
	Approver string   `placeholder:"WHO" help:"Your account, such as github:alice. Default: the job's actor, or else USER."`
	Sign     SignFlag `placeholder:"KEYFILE" help:"Sign the record with an SSH key. Needed if any gate requires signed approvals."`
	DryRun   bool     `help:"Only list the files that have a value."`
}

// RedactLedger removes the values on standard input from the ledger's history.
func RedactLedger(ctx context.Context, h *Host, o RedactOptions) error {
	if strings.TrimSpace(o.Reason) == "" && !o.DryRun {
		return Misuse("say why the values are removed with --reason")
	}
	c, err := h.openWith(ctx, "")
	if err == nil {
		err = c.shallow
	}
	if err != nil {
		return err
	}
	text, err := io.ReadAll(h.Stdin)
	if err != nil {
		return fmt.Errorf("reading the values: %w", err)
	}
	in := redacting.Input{Client: c.client, Reason: o.Reason, At: h.Now(), DryRun: o.DryRun}
	in.Values, err = redacting.ParseValues(string(text))
	if err != nil {
		return Misuse("%v", err)
	}
	in.By, err = h.process().account(c.job, o.Approver)
	if err != nil && !o.DryRun { // a dry run stores no account
		return err
	}
	in.Declaration, err = c.atBase(ctx)
	if err != nil {
		return err
	}
	if o.Sign.Set {
		in.Sign = guards.SSHKeygen{Key: o.Sign.Key, Dir: h.Dir, Environ: h.Environ, Prompts: h.Stderr}.Sign
	}
	result, err := redacting.Run(ctx, in)
	if err != nil {
		return &ExitError{Code: Failed, Err: err}
	}
	for _, file := range result.Record.Files {
		h.out().sayf("%s", file)
	}
	where := fmt.Sprintf("files %d, commit messages and names %d", len(result.Record.Files), result.Texts)
	switch {
	case o.DryRun:
		h.out().sayf("found: %s", where)
		return nil
	case !result.Found():
		return &ExitError{Code: Failed, Err: fmt.Errorf("%s has none of the values, so nothing was changed; compare them with the ledger's files", ledger.Branch)}
	}
	h.out().sayf("redacted: %s", where)
	h.out().sayf("run chant ledger accept for every server, poller and other clone; until then they approve and apply nothing")
	return AcceptLedger(ctx, h)
}

// printPurged says what became of a clone's history from before a redaction.
func printPurged(h *Host, p ledger.Purged) error {
	if len(p.Holders) > 0 {
		return &ExitError{Code: Failed, Err: fmt.Errorf("the history from before the redaction is still in %s; delete those refs, "+
			"then run git reflog expire --expire=now --all and git gc --prune=now", strings.Join(p.Holders, ", "))}
	}
	if p.Done {
		h.out().sayf("deleted this clone's history from before the redaction")
	}
	return nil
}
