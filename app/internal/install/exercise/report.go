package exercise

import (
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/comments/note"
)

// Report is doctor's report, with the duration of each check and the structure of the forge's responses.
type Report struct {
	Checks    []Check    `json:"checks"`
	Responses []Response `json:"responses"`
}

// Check is the result of one step.
type Check struct {
	doctor.Result

	Seconds float64 `json:"seconds"`
}

// Summary returns the checks as doctor prints them.
func (r *Report) Summary() (summary doctor.Report) {
	for _, c := range r.Checks {
		if c.Status == doctor.OK {
			c.Message += fmt.Sprintf(" (%.1fs)", c.Seconds)
		}
		summary.Checks = append(summary.Checks, c.Result)
	}
	return summary
}

func (r *Report) add(repository, check string, got result, took time.Duration) {
	r.Checks = append(r.Checks, Check{
		Result:  doctor.Result{Repository: repository, Check: check, Status: got.status, Message: note.Plain(got.message), Fix: note.Plain(got.fix)},
		Seconds: float64(took.Milliseconds()) / 1000,
	})
}
