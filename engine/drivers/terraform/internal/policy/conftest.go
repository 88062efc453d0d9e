package policy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/exec"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// RunConftest runs conftest through a shell, and returns its findings.
func RunConftest(c project.Check, run func(script string, args ...string) (exec.Result, error)) ([]plans.Finding, error) {
	const script = `exec conftest test "$PLAN_JSON" "$@" --no-color --output json`
	if c.Conftest.Problem != "" {
		return nil, errors.New(c.Conftest.Problem)
	}
	args := slices.Concat(c.Args, c.Conftest.Args)
	for _, dir := range c.Policy {
		args = append(args, "--policy="+dir)
	}
	res, err := run(script, args...)
	// Most published policies are older than Rego 1, which conftest now expects.
	if err == nil && bytes.Contains(res.Stderr, []byte("rego_parse_error")) && !c.Conftest.HasRegoVersion {
		if old, err := run(script, append(args, "--rego-version=v0")...); err == nil && json.Valid(old.Stdout) {
			res = old
		}
	}
	if err != nil {
		return nil, err
	}
	return readConftest(res, c.Conftest.FailOnWarn || slices.Contains(c.Args, "--fail-on-warn"))
}

// readConftest returns the findings in a fixed order. As on the command line, the exit code decides whether they deny.
func readConftest(res exec.Result, failOnWarn bool) (findings []plans.Finding, _ error) {
	type messages []struct {
		Text string `json:"msg"`
	}
	var results []struct {
		Successes  int      `json:"successes"`
		Failures   messages `json:"failures"`
		Warnings   messages `json:"warnings"`
		Exceptions messages `json:"exceptions"`
	}
	if err := json.Unmarshal(res.Stdout, &results); err != nil {
		return nil, fmt.Errorf("conftest exited with %d and no readable result: %s", res.ExitCode, cmp.Or(strings.TrimSpace(string(res.Stderr)), err.Error()))
	}
	passed := 0
	denied := false
	add := func(all messages, denies bool) {
		for _, m := range all {
			f := plans.Finding{Level: plans.Warned, Message: m.Text}
			if denies && res.ExitCode != 0 {
				f.Level = plans.Denied
				denied = true
			}
			findings = append(findings, f)
		}
	}
	for _, r := range results {
		passed += r.Successes + len(r.Exceptions)
		add(r.Failures, true)
		add(r.Warnings, failOnWarn)
	}
	switch {
	case res.ExitCode != 0 && !denied:
		return nil, fmt.Errorf("conftest exited with %d and no failure: %s", res.ExitCode, res.Stderr)
	case len(findings)+passed == 0:
		return nil, errors.New(`conftest found no deny, violation or warn rule; if its package is not main, add "--all-namespaces" to the policy's "args"`)
	case len(findings) == 0:
		findings = []plans.Finding{{Level: plans.Passed}}
	}
	slices.SortFunc(findings, func(a, b plans.Finding) int {
		return cmp.Or(cmp.Compare(a.Level, b.Level), cmp.Compare(a.Message, b.Message))
	})
	return findings, nil
}
