package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Drift is the latest drift check of an environment.
type Drift struct {
	Repository, Env, Project string
	Roots                    int
	Failed                   bool
	CheckedAt                time.Time
}

// driftDescs describes the drifted roots, the failure and the time of a check.
func driftDescs() (roots, failed, checked *prometheus.Desc) {
	labels := []string{"repository", "env", "member"}
	return describe("drift_roots", "Roots that had drifted at the latest check and were not applied since.", labels...),
		describe("drift_check_failed", "1 if the latest drift check could not check every root.", labels...),
		describe("drift_check_timestamp_seconds", "Time of the latest drift check.", labels...)
}

func (d Drift) collect(to chan<- prometheus.Metric) {
	roots, failed, checked := driftDescs()
	values := map[*prometheus.Desc]float64{roots: float64(d.Roots), failed: 0, checked: float64(d.CheckedAt.Unix())}
	if d.Failed {
		values[failed] = 1
	}
	for desc, value := range values {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, d.Repository, d.Env, d.Project)
	}
}
