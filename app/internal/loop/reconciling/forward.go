package reconciling

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/rules/unread"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// The methods in this file forward to other packages. Released programs can reach them through package settle.

// Handle calls [commands.Handler.Handle].
func (r *Reconciler) Handle(ctx context.Context, client *repository.Client, ref engine.CommentRef, delivery string) (commands.Outcome, error) {
	return r.Commands().Handle(ctx, client, ref, delivery)
}

// CommentFailed calls [commands.Handler.CommentFailed].
func (r *Reconciler) CommentFailed(ctx context.Context, client *repository.Client, ref engine.CommentRef, reference string) error {
	return r.Commands().CommentFailed(ctx, client, ref, reference)
}

// CommentRejected calls [commands.Handler.CommentRejected].
func (r *Reconciler) CommentRejected(ctx context.Context, client *repository.Client, ref engine.CommentRef, rejected *git.Rejected) error {
	return r.Commands().CommentRejected(ctx, client, ref, rejected)
}

// Press calls [commands.Handler.Press].
func (r *Reconciler) Press(ctx context.Context, client *repository.Client, p commands.Press) (refused string, err error) {
	return r.Commands().Press(ctx, client, p)
}

// Offers calls [commands.Handler.Offers].
func (r *Reconciler) Offers(ctx context.Context, client *repository.Client, p commands.Press) (commands.Offers, error) {
	return r.Commands().Offers(ctx, client, p)
}

// Announced calls [commands.Handler.Announced].
func (r *Reconciler) Announced(ctx context.Context, client *repository.Client, event engine.Event) (unread.List, error) {
	return r.Commands().Announced(ctx, client, event)
}

// ReportUnread calls [commands.Handler.ReportUnread].
func (r *Reconciler) ReportUnread(ctx context.Context, client *repository.Client, item unread.Item) error {
	return r.Commands().ReportUnread(ctx, client, item)
}

// Reviewed calls [gather.Reader.Reviewed].
func (r *Reconciler) Reviewed(ctx context.Context, repo engine.Repo, number int) error {
	return r.read().Reviewed(ctx, repo, number)
}

// ForgetReviews calls [gather.Reader.ForgetReviews].
func (r *Reconciler) ForgetReviews(ctx context.Context, repo engine.Repo, number int) error {
	return r.read().ForgetReviews(ctx, repo, number)
}

// CorrectionDue calls [gather.Reader.CorrectionDue].
func (r *Reconciler) CorrectionDue(ctx context.Context, client *repository.Client, run hosting.Run) (bool, error) {
	return r.read().CorrectionDue(ctx, client, run)
}

// UnreadHold calls [gather.Reader.UnreadHold].
func (r *Reconciler) UnreadHold(ctx context.Context, client *repository.Client, branch, env, member string) (held unread.List, wait bool, _ error) {
	return r.read().UnreadHold(ctx, client, branch, env, member)
}
