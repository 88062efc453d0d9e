package hosting

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/unread"
)

// errNoQueue is a bug: the loop starts jobs only for environments that a server applies.
var errNoQueue = errors.New("this host has no job queue")

// NoQueue is the Queue of a host that runs no jobs. Nothing is ever queued, and starting a job fails. Asking for a
// reconciliation does nothing, because a CI job or a poller reconciles before it exits.
type NoQueue struct{}

// QueuePlan implements Queue.
func (NoQueue) QueuePlan(context.Context, engine.Repo, int, string, string) error {
	return errNoQueue
}

// QueueReplan implements Queue.
func (NoQueue) QueueReplan(context.Context, engine.Repo, engine.Change, int64) error {
	return errNoQueue
}

// QueueRecord implements Queue.
func (NoQueue) QueueRecord(context.Context, engine.Repo, string, string) error {
	return errNoQueue
}

// QueueTick implements Queue.
func (NoQueue) QueueTick(context.Context, engine.Repo, string) error {
	return errNoQueue
}

// QueueApply implements Queue.
func (NoQueue) QueueApply(context.Context, engine.Repo, string, string, string, string) error {
	return errNoQueue
}

// QueueBeside implements Queue.
func (NoQueue) QueueBeside(context.Context, engine.Repo, string, string, string, string, int64) error {
	return errNoQueue
}

// IsApplying implements Queue.
func (NoQueue) IsApplying(context.Context, engine.Repo, string, string) (bool, error) {
	return false, nil
}

// RequestPlan implements Queue.
func (NoQueue) RequestPlan(context.Context, engine.Repo, int, string, string) error {
	return errNoQueue
}

// RequestApply implements Queue.
func (NoQueue) RequestApply(context.Context, engine.Repo, string, string, string) error {
	return errNoQueue
}

// RequestRoots implements Queue.
func (NoQueue) RequestRoots(context.Context, engine.Repo, string, string, string, []string) error {
	return errNoQueue
}

// RequestDrift implements Queue.
func (NoQueue) RequestDrift(context.Context, engine.Repo, string, string) error {
	return errNoQueue
}

// RetrySetAside implements Queue.
func (NoQueue) RetrySetAside(context.Context, engine.Repo) (int, error) {
	return 0, nil
}

// Raise implements Queue.
func (NoQueue) Raise(context.Context, engine.Repo, Subject) error {
	return nil
}

// RaisePulls implements Queue.
func (NoQueue) RaisePulls(context.Context, engine.Repo, func(int) (bool, error)) error {
	return nil
}

// Revisit implements Queue.
func (NoQueue) Revisit(engine.Repo) {}

// Cancel implements Queue.
func (NoQueue) Cancel(context.Context, engine.Repo, CancelFilter, string) ([]string, error) {
	return nil, nil
}

// CancelSuperseded implements Queue.
func (NoQueue) CancelSuperseded(context.Context, engine.Repo, engine.Change) error {
	return nil
}

// ByEnv implements Queue.
func (NoQueue) ByEnv() bool {
	return false
}

// QueuePlanIn implements Queue.
func (NoQueue) QueuePlanIn(context.Context, engine.Repo, string, PlanRequest) error {
	return errNoQueue
}

// QueueRecordIn implements Queue.
func (NoQueue) QueueRecordIn(context.Context, engine.Repo, string, string, string) error {
	return errNoQueue
}

// IdlePools implements Queue.
func (NoQueue) IdlePools(context.Context, engine.Repo, []string) (map[string]string, error) {
	return nil, nil
}

// Stranded implements Queue.
func (NoQueue) Stranded(context.Context, engine.Repo) ([]Stranded, error) {
	return nil, nil
}

// EditUnread implements Queue.
func (NoQueue) EditUnread(context.Context, engine.Repo, func(unread.List) unread.List) error {
	return nil
}

// AnnounceRecorded implements Queue.
func (NoQueue) AnnounceRecorded(context.Context, engine.Repo, string, string, record.Changes) error {
	return nil
}

// AnnounceStall implements Queue.
func (NoQueue) AnnounceStall(context.Context, engine.Repo, int, string, string, string) error {
	return nil
}

// NoStore is the Store of a host without a database. It is always empty.
type NoStore struct{}

// Planned implements Store.
func (NoStore) Planned(context.Context, engine.Repo, int, string, string) ([]Plan, error) {
	return nil, nil
}

// PlannedBefore implements Store.
func (NoStore) PlannedBefore(context.Context, engine.Repo, int, string, time.Time) ([]Plan, error) {
	return nil, nil
}

// Earlier implements Store.
func (NoStore) Earlier(context.Context, engine.Repo, int, string, string, digest.Digest) ([]Plan, error) {
	return nil, nil
}

// PlanRequested implements Store.
func (NoStore) PlanRequested(context.Context, engine.Repo, int, string) (bool, error) {
	return false, nil
}

// NewestRun implements Store.
func (NoStore) NewestRun(context.Context, engine.Repo, string, string) (Run, bool, error) {
	return Run{}, false, nil
}

// RunCarrying implements Store.
func (NoStore) RunCarrying(context.Context, engine.Repo, string, string, string) (Run, bool, error) {
	return Run{}, false, nil
}

// Running implements Store.
func (NoStore) Running(context.Context, engine.Repo, string, string) ([]Run, error) {
	return nil, nil
}

// RunsAt implements Store.
func (NoStore) RunsAt(context.Context, engine.Repo, string, string, string) ([]Run, error) {
	return nil, nil
}

// Generation implements Store.
func (NoStore) Generation(context.Context, engine.Repo, Subject) (int64, error) {
	return 0, nil
}
