package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Unapplied is the oldest merge that waits in an environment for one reason.
type Unapplied struct {
	Repository, Env, Project, Reason string
	Age                              time.Duration
}

func unappliedDesc() *prometheus.Desc {
	return describe("oldest_unapplied_merge_seconds", "Age of the oldest merged pull request that has not applied, by reason. Every replica reports the same value.",
		"repository", "env", "member", "reason")
}

func (u Unapplied) collect(to chan<- prometheus.Metric) {
	to <- prometheus.MustNewConstMetric(unappliedDesc(), prometheus.GaugeValue, max(0, u.Age.Seconds()), u.Repository, u.Env, u.Project, u.Reason)
}
