package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	osexec "os/exec"
	"runtime"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
)

// composing times parsing, composing, hashing and summarising a small and a large change set.
func composing(ctx context.Context, b *bench) error {
	few, many := 10_000, b.of(100_000, 20_000)
	small, err := partsText(few)
	if err != nil {
		return err
	}
	large, err := partsText(many)
	if err != nil {
		return err
	}
	decode := func(text []byte) error {
		var v any
		return json.Unmarshal(text, &v)
	}
	taken, err := inTurn(b.of(9, 2),
		func() (float64, error) { return timePerEntry(composeAndSummarise, large, many) },
		func() (float64, error) { return timePerEntry(composeAndSummarise, small, few) },
		func() (float64, error) { return timePerEntry(decode, large, many) })
	if err != nil {
		return err
	}
	b.atMost(fmt.Sprintf("parse, compose and summarise %d entries, of encoding/json", many), over(taken[0], taken[2]), 3, ratio)
	b.atMost(fmt.Sprintf("time an entry of %d, of %d", many, few), over(taken[0], taken[1]), 1.3, ratio)
	b.note(fmt.Sprintf("time an entry of %d", many), taken[0], " ns")
	text := large
	for _, args := range [][]string{{"compose", "-"}, {"summary", "--json", "-"}} {
		var peak float64
		if text, peak, err = b.peakOf(ctx, text, append([]string{"change-set"}, args...)); err != nil {
			return err
		}
		b.atMost("peak memory of chant change-set "+args[0], []float64{peak / 1e6}, 500, " MB")
	}
	return nil
}

func composeAndSummarise(text []byte) error {
	parts, err := changeset.ParseParts(text)
	if err != nil {
		return err
	}
	doc, err := changeset.Compose(parts, "1.0.0")
	if err != nil {
		return err
	}
	if s := summary.Of(doc); len(s.Groups) != composedMembers {
		return fmt.Errorf("%d groups, want one for each member", len(s.Groups))
	}
	return nil
}

// timePerEntry returns the nanoseconds that work takes for each entry. It first collects the garbage of earlier rounds.
func timePerEntry(work func([]byte) error, text []byte, entries int) (float64, error) {
	rounds := max(1, 100_000/entries) // so that each sample has the same amount of work
	runtime.GC()
	begin := time.Now()
	for range rounds {
		if err := work(text); err != nil {
			return 0, err
		}
	}
	return float64(time.Since(begin).Nanoseconds()) / float64(rounds*entries), nil
}

// peakOf runs chant and returns its output and peak resident set. The peak is read while the
// full pipe blocks its last write; a child's rusage would include this process's own peak.
func (b *bench) peakOf(ctx context.Context, input []byte, args []string) (output []byte, peak float64, err error) {
	cmd := osexec.CommandContext(ctx, b.chant, args...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), os.Stderr
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return nil, 0, err
	}
	if err := cmd.Start(); err != nil {
		return nil, 0, err
	}
	var out bytes.Buffer
	for err == nil {
		_, err = io.CopyN(&out, pipe, 64<<10)
		if now, err := statusField(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid), "VmHWM:"); err == nil {
			peak = max(peak, now)
		}
	}
	if err = cmd.Wait(); err == nil && peak == 0 {
		err = errors.New("chant ended before its memory was read")
	}
	return out.Bytes(), peak, err
}

const composedMembers = 300

// partsText is the JSON of parts whose entries are far from sorted. No two entries take the same
// change, which is the most work for a summary.
func partsText(entries int) ([]byte, error) {
	parts := make([]changeset.Part, composedMembers)
	for m := range parts {
		name := fmt.Sprintf("estates/e%03d", m)
		d, err := digest.Of("terraform-plan", digest.StringOf(name))
		if err != nil {
			return nil, err
		}
		parts[m].Member = changeset.Member{Member: name, Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &d}
	}
	for i := range entries {
		part := &parts[i%composedMembers]
		part.Entries = append(part.Entries, changeset.Entry{
			Member: part.Member.Member, Lexicon: "terraform", Planner: "terraform", Type: "aws_instance", Name: "web", Action: changeset.Update,
			Address:    fmt.Sprintf(`module.app["eu-%d"].aws_instance.web[%d]`, i%7, i*7919%entries),
			Attributes: []changeset.Attribute{{Path: "/tags/Name", Before: digest.StringOf("old"), After: digest.StringOf(fmt.Sprint(i))}},
		})
	}
	return json.Marshal(parts)
}
