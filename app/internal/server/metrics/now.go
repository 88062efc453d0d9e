package metrics

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Now has the gauges, which are read at each scrape.
type Now struct {
	Jobs []Jobs
	// Pending is the number of unprocessed webhook deliveries, or -1 if that is not known.
	Pending int64
	// Running counts the processes that plan or apply, by stage. It leaves out those that a previous server process
	// started.
	Running map[string]int
	// Appended counts this process's writes to ledgers. Contended counts those that it had to retry because another
	// writer was faster.
	Appended, Contended int64
	Drift               []Drift
	Unapplied           []Unapplied
	Queues              []Queue
	// Workers counts the live processes of each pool.
	Workers map[string]int
}

// Jobs is how many jobs of a kind are in a state of the queue.
type Jobs struct {
	Kind, State string
	Count       int64
}

// Handler serves the counters, and the gauges that look returns. If look fails, it calls failed and leaves them out.
func (m *Metrics) Handler(look func(context.Context) (Now, error), failed func(context.Context, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now, err := look(r.Context())
		if err != nil {
			failed(r.Context(), err)
		}
		looked := prometheus.NewRegistry()
		looked.MustRegister(now)
		promhttp.HandlerFor(prometheus.Gatherers{m.registry, looked}, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	})
}

var (
	jobsDesc      = describe("jobs", "Unfinished jobs in the queue. Every replica reports the same value.", kindLabel, "state")
	pendingDesc   = describe("deliveries_pending", "Stored webhooks that are not processed yet. Every replica reports the same value.")
	runningDesc   = describe("children_running", "Planner processes running on this server.", "stage")
	appendedDesc  = describe("ledger_appends_total", "Writes to ledgers.")
	contendedDesc = describe("ledger_contended_total", "Ledger writes retried because of a concurrent write.")
)

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil)
}

// Describe implements prometheus.Collector.
func (n Now) Describe(to chan<- *prometheus.Desc) {
	roots, failed, checked := driftDescs()
	queues, workers := poolDescs()
	for _, d := range []*prometheus.Desc{jobsDesc, pendingDesc, runningDesc, appendedDesc, contendedDesc, roots, failed, checked, unappliedDesc(), queues, workers} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (n Now) Collect(to chan<- prometheus.Metric) {
	tell := func(d *prometheus.Desc, kind prometheus.ValueType, value int64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, kind, float64(value), labels...)
	}
	for _, j := range n.Jobs {
		tell(jobsDesc, prometheus.GaugeValue, j.Count, j.Kind, j.State)
	}
	if n.Pending >= 0 {
		tell(pendingDesc, prometheus.GaugeValue, n.Pending)
	}
	for stage, count := range n.Running {
		tell(runningDesc, prometheus.GaugeValue, int64(count), stage)
	}
	tell(appendedDesc, prometheus.CounterValue, n.Appended)
	tell(contendedDesc, prometheus.CounterValue, n.Contended)
	for _, d := range n.Drift {
		d.collect(to)
	}
	for _, u := range n.Unapplied {
		u.collect(to)
	}
	n.collectPools(to)
}
