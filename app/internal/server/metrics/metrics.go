// Package metrics exports the server's Prometheus metrics. No label has a value for each pull request, commit or user,
// and only those of drift and unapplied merges have one for each repository.
package metrics

import (
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/chant-bot/chant/engine"
)

// Metrics are the counts of one server, from its start on.
type Metrics struct {
	registry                    *prometheus.Registry
	received, handled, requests *prometheus.CounterVec
	jobs, plans, applies        *prometheus.HistogramVec
	left                        *prometheus.GaugeVec
}

// Names of labels.
const (
	forgeLabel   = "forge"
	outcomeLabel = "outcome"
	kindLabel    = "kind"
	statusLabel  = "status"
)

// New returns the metrics of a server with a version.
func New(version string) *Metrics {
	short := []float64{.005, .025, .1, .5, 2, 10, 60, 300}
	long := []float64{.5, 1, 2, 5, 10, 30, 60, 300, 900, 3600}
	m := &Metrics{
		registry: prometheus.NewRegistry(),
		received: counter("deliveries_received_total", "Webhook requests, by result: queued, duplicate, ignored, refused (not authentic or not readable) or failed (could not be stored).", forgeLabel, outcomeLabel),
		handled:  counter("deliveries_handled_total", "Stored webhooks processed, by result: done, ignored, failed, or waiting (to be retried).", forgeLabel, outcomeLabel),
		requests: counter("forge_requests_total", "Requests to a forge's API, by response class; none means no response.", forgeLabel, "method", "answer"),
		jobs:     histogram("job_duration_seconds", "Duration of jobs, by result: done, waits (for a forge, a remote or another job) or failed.", short, kindLabel, outcomeLabel),
		plans:    histogram("plan_duration_seconds", "Duration of pull request plans, by report status.", long, statusLabel),
		applies:  histogram("apply_duration_seconds", "Duration of applies in this process, by report status.", long, statusLabel),
		left: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Namespace: namespace, Name: "forge_rate_limit_remaining",
			Help: "Remaining rate limit in the forge's latest response, for any installation.",
		}, []string{forgeLabel}),
	}
	build := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Namespace: namespace, Name: "build_info", Help: "Always 1, labelled with build information.",
	}, []string{"version", "goversion"})
	build.WithLabelValues(version, runtime.Version()).Set(1)
	m.registry.MustRegister(m.received, m.handled, m.requests, m.jobs, m.plans, m.applies, m.left, build,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

const namespace = "chant"

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, labels)
}

func histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: namespace, Name: name, Help: help, Buckets: buckets}, labels)
}

// Received counts a request to a webhook endpoint.
func (m *Metrics) Received(forge engine.Instance, outcome string) {
	m.received.WithLabelValues(forge.String(), outcome).Inc()
}

// Handled counts a webhook delivery that was processed.
func (m *Metrics) Handled(forge engine.Instance, outcome string) {
	m.handled.WithLabelValues(forge.String(), outcome).Inc()
}

// Job counts a job of a kind that ended.
func (m *Metrics) Job(kind, outcome string, took time.Duration) {
	m.jobs.WithLabelValues(kind, outcome).Observe(took.Seconds())
}

// Planned counts a plan by the status of its report.
func (m *Metrics) Planned(status string, took time.Duration) {
	m.plans.WithLabelValues(status).Observe(took.Seconds())
}

// Applied counts an apply that has ended, by the status of its report.
func (m *Metrics) Applied(status string, took time.Duration) {
	m.applies.WithLabelValues(status).Observe(took.Seconds())
}
