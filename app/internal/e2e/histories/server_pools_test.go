//go:build e2e || soak

package histories

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const wrongPool rule = "job ran in another pool"

// prod has a pool to itself. Every other environment is in the other pool, as is prod after a rename.
const (
	prodPool  = "blue"
	otherPool = "green"
	noPool    = "none"

	poolSettings = `pools:
  - {name: ` + prodPool + `, repositories: [acme/infra], envs: [prod]}
  - {name: ` + otherPool + `, repositories: [acme/infra]}
`
)

func poolOf(env string) string {
	if env == "prod" {
		return prodPool
	}
	return otherPool
}

// crossesPools reports whether a history has an environment other than prod, or proposes one.
func (h serverHistory) crossesPools() bool {
	return h.has(withDev) || slices.ContainsFunc(h.moves, func(m move) bool { return m.act == addsEnv || m.act == renamesEnv || m.act == movesEnv })
}

var (
	pooledJob = regexp.MustCompile(` kind=(plan|part|record|apply|drift)\s`)
	loggedEnv = regexp.MustCompile(` env=(\S+)`)
	applyLine = regexp.MustCompile(` msg=apply .*`)
)

// trespass finds a line in the log of a pool's process that is about a job or a result of another pool.
func trespass(pool, log string) *fault {
	for line := range strings.Lines(log) {
		if !pooledJob.MatchString(line) {
			continue
		}
		for _, env := range loggedEnv.FindAllStringSubmatch(line, -1) {
			if poolOf(env[1]) != pool {
				return &fault{wrongPool, fmt.Sprintf("the pool %s worked on %s: %s", pool, env[1], strings.TrimSpace(line))}
			}
		}
	}
	return nil
}

// showsApply reports whether a log has an apply in the form that trespass reads. Without one, trespass would pass any
// log.
func showsApply(log string) bool {
	return slices.ContainsFunc(applyLine.FindAllString(log, -1), func(line string) bool { return trespass(noPool, line+"\n") != nil })
}

func TestServerJudgeKnowsThePools(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		pool, line string
		want       rule
	}{
		{prodPool, "msg=apply kind=apply env=prod status=applied", ""},
		{otherPool, "msg=plan kind=plan env=live", ""},
		{noPool, `msg="job done" kind=plan change=1`, ""},
		{noPool, "msg=approval kind=command env=prod", ""},
		{otherPool, "msg=apply kind=apply env=prod status=applied", wrongPool},
		{prodPool, "msg=record kind=record env=prod env=dev", wrongPool},
		{noPool, "msg=plan kind=plan env=test", wrongPool},
	} {
		wantRule(t, c.pool+": "+c.line, trespass(c.pool, c.line+"\n"), c.want)
	}
}
