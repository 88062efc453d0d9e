package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/testprovider"
	"github.com/chant-bot/chant/sql/sqltest"
)

const (
	sharedReplicas = 4
	// waitsLog gets a line for each plan: the root, and the replica that made it.
	waitsLog = "waits.log"
	// replicaVariable tells a plan where it runs. Its directory does not.
	replicaVariable = "BENCH_REPLICA"
)

// slowRoot waits in its provider during each plan, as for a cloud's API.
const slowRoot = `terraform {
  backend "local" {}
  required_providers {
    probe = { source = %q }
  }
}

data "probe_command" "wait" {
  script = "sleep %d && echo %s $%s >>'%s'"
}

resource "probe_thing" "this" {
  value = %q
}
`

// sharedPlan times the note of many slow roots on four replicas, against one.
func sharedPlan(ctx context.Context, b *bench) error {
	var provider testprovider.Mirror
	defer func() { _ = provider.Remove() }()
	mirror, err := provider.Dir(ctx)
	if err != nil {
		return err
	}
	// Nothing is applied, so both measurements can name the same states and have the same files.
	state, err := b.tempDir("states")
	if err != nil {
		return err
	}
	s := settings{roots: b.of(100, 12), terraform: b.terraform, mirror: mirror, state: state}
	s.planEnv = map[string]string{}
	s.replicaIn = replicaVariable
	s.isolation = "none" // in a sandbox, a plan could not write waitsLog
	// All replicas share the machine's cores. The wait must dwarf a plan's processor time, or the figure measures those.
	wait := b.of(8, 2) // seconds
	s.code = func(root, value string) map[string]string {
		text := fmt.Sprintf(slowRoot, testprovider.Source, wait, root, replicaVariable, filepath.Join(state, waitsLog), root+" "+value)
		return map[string]string{"main.tf": text}
	}
	many, err := b.planOn(ctx, s, sharedReplicas)
	if err != nil {
		return err
	}
	one, err := b.planOn(ctx, s, 1)
	if err != nil {
		return err
	}
	figure := fmt.Sprintf("%d roots: delivery to note", s.roots)
	b.atMost(fmt.Sprintf("%s on %d replicas, of one", figure, sharedReplicas), []float64{many.seconds / one.seconds}, 0.35, ratio)
	b.note(fmt.Sprintf("%s on %d replicas", figure, sharedReplicas), []float64{many.seconds}, " s")
	b.note(figure+" on one replica", []float64{one.seconds}, " s")
	b.atLeast("replicas that planned roots", []float64{float64(many.replicas)}, sharedReplicas, "")
	if many.digest != one.digest {
		return fmt.Errorf("the same change has the digest %s on %d replicas and %s on one", many.digest, sharedReplicas, one.digest)
	}
	return nil
}

// slowPlan is the result of planning every root with some number of replicas.
type slowPlan struct {
	seconds  float64
	digest   string
	replicas int // how many planned at least one root
}

// planOn measures one plan on new replicas with a new database.
func (b *bench) planOn(ctx context.Context, s settings, replicas int) (slowPlan, error) {
	postgres, err := sqltest.Start(ctx)
	if err != nil {
		return slowPlan{}, err
	}
	defer func() { _ = postgres.Remove() }()
	s.database = postgres.URL
	s.others = replicas - 1
	w, err := newWorld(ctx, b, s)
	if err != nil {
		return slowPlan{}, err
	}
	defer w.close()
	// A root for each worker has every replica clone the repository and fill its caches.
	if _, _, err := w.timeNote(ctx, "warm-up", replicas*pool); err != nil {
		return slowPlan{}, err
	}
	if err := os.Remove(filepath.Join(w.state, waitsLog)); err != nil {
		return slowPlan{}, err
	}
	const branch = "measured"
	took, err := w.timeWholeNote(ctx, branch)
	if err != nil {
		return slowPlan{}, err
	}
	plan := slowPlan{seconds: took.Seconds()}
	counts, err := w.rootsByReplica()
	if err != nil {
		return slowPlan{}, err
	}
	for _, n := range counts {
		plan.replicas += min(n, 1)
	}
	plan.digest, err = w.loggedDigest(branch)
	b.say("roots planned by each replica: %v; digest %s", counts, plan.digest)
	return plan, err
}

// rootsByReplica counts the plans that each replica made, and fails if a root did not wait.
func (w *world) rootsByReplica() ([]int, error) {
	data, err := os.ReadFile(filepath.Join(w.state, waitsLog))
	if err != nil {
		return nil, err
	}
	waits := string(data)
	for i := range w.roots {
		if !strings.Contains(waits, rootName(i)+" ") {
			return nil, fmt.Errorf("the provider of %s did not wait", rootName(i))
		}
	}
	var counts []int
	for i := range w.replicas() {
		counts = append(counts, strings.Count(waits, " "+replicaName(i)+"\n"))
	}
	return counts, nil
}

// loggedDigest returns the digest of a branch's plan, from the log of the replica that saved it.
func (w *world) loggedDigest(branch string) (string, error) {
	commit, err := w.repo.Head(branch)
	if err != nil {
		return "", err
	}
	line := regexp.MustCompile(`msg=plan .*commit=` + commit + ` .*digest=(\S*[0-9a-f]{64})`)
	for _, replica := range w.replicas() {
		text, err := os.ReadFile(replica.logPath())
		if err != nil {
			return "", err
		}
		if found := line.FindSubmatch(text); found != nil {
			return string(found[1]), nil
		}
	}
	return "", errors.New("no replica logged a digest for " + commit)
}
