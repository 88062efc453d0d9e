package cfn

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cfn/cfntest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
)

func (a account) tryDestroy(more string, claims map[string]string) (engine.Planned, error) {
	target := a.target("", "delete: owned-only, "+more)
	target.Destroy = true
	target.Claimed = func(context.Context) (map[string]string, error) { return claims, nil }
	return driver{}.Plan(a.t.Context(), target, nil)
}

func (a account) destroy(more string) engine.Planned {
	a.t.Helper()
	p, err := a.tryDestroy(more, nil)
	check(a.t, err)
	return p
}

func (a account) wantStacks(want int) {
	a.t.Helper()
	a.With(func(s *cfntest.State) {
		if len(s.Stacks) != want {
			a.t.Errorf("the stacks are %q, want %d", keysOf(s.Stacks, nil), want)
		}
	})
}

func (a account) stick(id string) {
	a.With(func(s *cfntest.State) { s.Undeletable = map[string]string{id: "not empty"} })
}

func TestADestroyListsEverythingAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	const kept = "  Kept: {Type: 'AWS::CloudFormation::Stack', DeletionPolicy: Retain, Properties: {TemplateURL: c.yaml}}\n"
	a.deploy(item("")+kept+nested("C", "c.yaml", "")+file("c.yaml")+"Resources: {Data: {Type: 'AWS::S3::Bucket'}}", bucket)
	p := a.destroy("")
	a.shows(p, "[delete C delete C/Data delete Item forget Kept forget Kept/Data delete stack/app] []")
	a.stick("Data")
	out := a.apply(p)
	contains(t, out.Error, "ended in DELETE_FAILED", "C/Data DELETE_FAILED not empty")
	if out.Progress.ResultOf(p.Part.Entries[1]).Outcome != record.OutcomeFailed || out.Progress.ResultOf(p.Part.Entries[2]).Outcome != record.OutcomeApplied {
		t.Errorf("the progress is %+v", out.Progress)
	}
	a.refuses(item(""), "", "DELETE_FAILED and cannot be updated")
	contains(t, a.apply(a.destroy("")).Error, "not empty")
	a.stick("")
	p = a.destroy("")
	a.shows(p, "[delete C delete C/Data forget Kept forget Kept/Data delete stack/app] []")
	if out := a.apply(p); out.Error != "" {
		t.Error(out.Error)
	}
	a.wantStacks(1)
}

func TestADestroyDeletesOnlyWhatWasPlanned(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	body := parent("", item(""))
	child := cfntest.ChildName("app", "C")
	a.deploy(body, bucket)
	update := func(name string) { a.With(func(s *cfntest.State) { s.Update(name, item("Value: theirs")) }) }
	for i, change := range []func(*engine.Planned){
		func(*engine.Planned) { update(child) },
		func(*engine.Planned) { a.apply(a.destroy("")); a.deploy(body, bucket) },
		func(p *engine.Planned) { p.Target.Ready = func() error { update("app"); return nil } },
	} {
		p := a.destroy("")
		if change(&p); !a.apply(p).Moved {
			t.Errorf("change %d is not noticed", i)
		}
		a.wantStacks(2)
	}
	contains(t, fmt.Sprint(a.destroy("").Warnings), "was not chant's")
	a.With(func(s *cfntest.State) { s.Stacks["app"].Protected = true })
	for more, want := range map[string]string{"": "has termination protection", "stack: " + child: "is nested in app"} {
		_, err := a.tryDestroy(more, nil)
		contains(t, fmt.Sprint(err), want)
	}
}

func TestAnImporterIsDestroyedFirst(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.deploy(exporter("Name: a", "Id", "id"), "")
	late := a.destroy("")
	late.Target.Ready = func() error { a.deploy(item("Value: !ImportValue app-id"), "stack: reader"); return nil }
	contains(t, a.apply(late).Error, "in use by reader")
	_, err := a.tryDestroy("", map[string]string{claimOn("us-east-1", "reader"): "reader"})
	contains(t, fmt.Sprint(err), "remove step reader too")
	p := a.destroy("")
	contains(t, fmt.Sprint(p.Warnings), "stack reader imports app-id")
	_, err = driver{}.Apply(t.Context(), p, nil)
	contains(t, fmt.Sprint(err), "was not deleted, because stack reader imports app-id")
	a.apply(a.destroy("stack: reader"))
	a.apply(p)
	a.wantStacks(0)
}

func TestADestroyIsRecovered(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.deploy(item(""), "")
	for _, failure := range []string{"AccessDenied: no", ""} {
		p := a.destroy("")
		ctx, cancel := context.WithCancel(t.Context())
		a.on("DeleteStack", func(*cfntest.State) string { cancel(); return failure })
		_, err := driver{}.Apply(ctx, p, nil)
		check(t, err)
		check(t, os.Truncate(filepath.Join(p.Target.RunDir, "outcome.json"), 0))
		if out, found, err := (driver{}).Recover(t.Context(), p); !found || err != nil || (out.Error == "") != (failure == "") {
			t.Errorf("after %q, Recover = %+v, %t, %v", failure, out, found, err)
		}
	}
	a.wantStacks(0)
}

func TestAFailedCreationIsCreatedAgain(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	first := a.plan(parent("", item("Fail: quota")), bucket)
	contains(t, a.apply(first).Error, "C/Item CREATE_FAILED quota")
	again := a.plan(parent("", item("Fail: quota")), bucket)
	contains(t, fmt.Sprint(again.Warnings), "creates it again", "C/Item CREATE_FAILED quota")
	if !digest.Same(*first.Part.Member.PlanDigest, *again.Part.Member.PlanDigest) {
		t.Error("a rerun needs another approval")
	}
	a.wantStacks(1)
	contains(t, a.apply(again).Error, "ended in ROLLBACK_COMPLETE")
	stale := a.plan(item("Value: stale"), "")
	a.deploy(item("Value: fixed"), "")
	if !a.apply(stale).Moved || a.Property("app", "Item", "Value") != "fixed" {
		t.Error("a deployed stack was deleted")
	}
}

func TestTheRemainsOfAFailedCreationAreShown(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.stick("Data")
	body := parameter("Type: String, NoEcho: true, Default: horse") + item("Fail: !Ref P") + "  Data: {Type: 'AWS::S3::Bucket'}\n  Kept: {Type: 'AWS::S3::Bucket', DeletionPolicy: Retain}"
	contains(t, a.apply(a.plan(body, "")).Error, "ROLLBACK_FAILED")
	p := a.plan(item(""), "")
	a.shows(p, "[create Item create stack/app delete failed-creation/Data forget failed-creation/Kept] []")
	if contains(t, fmt.Sprint(p.Warnings), "left behind: Kept"); strings.Contains(fmt.Sprint(p.Warnings), "horse") {
		t.Error(p.Warnings)
	}
	contains(t, a.apply(p).Error, "Data DELETE_FAILED not empty")
	a.stick("")
	a.deploy(item(""), "")
}
