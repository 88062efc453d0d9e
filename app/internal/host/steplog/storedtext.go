package steplog

import (
	"errors"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

const (
	// textLife is how long a text plan is cached, which is longer than the plan that it belongs to.
	textLife = time.Hour
	// textPatience is how long a reused plan waits for its text, which may not be rendered yet.
	textPatience = 2 * maxDelay
	textPoll     = 250 * time.Millisecond
)

func textKey(plan *terraform.TextPlan) string { return "text of " + plan.Key }

// store saves the text of a plan that may be reused, as its log shows it.
func (t *TextPlans) store(cache engine.Cache, plan *terraform.TextPlan, lines []string) {
	if cache == nil || plan.Key == "" {
		return
	}
	var redactor Redactor
	var shown []string
	for _, line := range lines {
		if line, show := redactor.Line(line); show {
			shown = append(shown, line)
		}
	}
	cache.Put(t.ctx, textKey(plan), []byte(strings.Join(shown, "\n")), time.Now().Add(textLife))
}

// copyStored logs the text of a reused plan.
func (t *TextPlans) copyStored(cache engine.Cache, plan *terraform.TextPlan, log runctl.StepLog) error {
	for since := time.Now(); time.Since(since) < textPatience && t.ctx.Err() == nil; time.Sleep(textPoll) {
		if text, found := cache.Get(t.ctx, textKey(plan)); found {
			for line := range strings.SplitSeq(string(text), "\n") {
				log.Line(line)
			}
			return nil
		}
	}
	return engine.Tell(errors.New("the plan is reused, and its text was not stored; comment `chant plan` for a new one"))
}
