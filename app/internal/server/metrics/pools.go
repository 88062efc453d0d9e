package metrics

import "github.com/prometheus/client_golang/prometheus"

// Queue is the depth of one queue. Pool is empty for the work of a server.
type Queue struct {
	Name, Pool       string
	Waiting, Running int64
}

func poolDescs() (jobs, workers *prometheus.Desc) {
	return describe("queue_jobs", "Unfinished jobs in each queue. Every replica reports the same value.", "pool", "queue", "state"),
		describe("pool_workers", "Live processes that run a pool's jobs. Every replica reports the same value.", "pool")
}

func (n Now) collectPools(to chan<- prometheus.Metric) {
	jobs, workers := poolDescs()
	for _, q := range n.Queues {
		to <- prometheus.MustNewConstMetric(jobs, prometheus.GaugeValue, float64(q.Waiting), q.Pool, q.Name, "waiting")
		to <- prometheus.MustNewConstMetric(jobs, prometheus.GaugeValue, float64(q.Running), q.Pool, q.Name, "running")
	}
	for pool, count := range n.Workers {
		to <- prometheus.MustNewConstMetric(workers, prometheus.GaugeValue, float64(count), pool)
	}
}
