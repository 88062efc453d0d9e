package main

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// diffs times lists of rules in which every tenth changes, in the same order and in another.
func diffs(_ context.Context, b *bench) error {
	for _, shape := range []struct {
		name string
		step int
	}{{"edited", 1}, {"edited and shuffled", 7919}} {
		taken, err := inTurn(b.of(9, 2), timeDiff(10_000, shape.step), timeDiff(1_000, shape.step))
		if err != nil {
			return err
		}
		b.atMost("10,000 elements, "+shape.name+", of 1,000", over(taken[0], taken[1]), 15, ratio)
		b.note("10,000 elements, "+shape.name, taken[0], " s")
	}
	return nil
}

// timeDiff multiplies each rule's index by step, which must have no factor in common with n.
func timeDiff(n, step int) func() (float64, error) {
	rule := func(port int, cidr string) digest.Value {
		return digest.ObjectOf(map[string]digest.Value{
			"port": digest.IntOf(int64(port)), "protocol": digest.StringOf("tcp"), "cidr_blocks": digest.ArrayOf(digest.StringOf(cidr)),
		})
	}
	before, after := make([]digest.Value, n), make([]digest.Value, n)
	for i := range n {
		before[i] = rule(i, "10.0.0.0/8")
		after[i*step%n] = before[i]
		if i%10 == 0 {
			after[i*step%n] = rule(i, "0.0.0.0/0")
		}
	}
	ingress := changeset.Attribute{Path: "ingress", Before: digest.ArrayOf(before...), After: digest.ArrayOf(after...)}
	block := changes.Block{{Action: changeset.Update, Attributes: []changeset.Attribute{ingress}}}
	return func() (float64, error) {
		runtime.GC()
		begin := time.Now()
		lines := changes.Renderer{Complete: true}.Lines(block)
		if len(lines) < n/10 {
			return 0, fmt.Errorf("the diff of %d changed rules has %d lines", n/10, len(lines))
		}
		return time.Since(begin).Seconds(), nil
	}
}
