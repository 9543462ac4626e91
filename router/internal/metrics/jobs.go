package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	jobLabels = []string{"realm", "wamp_service", "procedure", "match", "topic"}

	descJobBacklog      = describe("job_backlog_events", "Events that a job has yet to handle.", jobLabels...)
	descJobHistoryShare = describe("job_history_usage_ratio", "Share of the topic's history that a job's backlog takes, from 0 to 1.", jobLabels...)
	descJobGap          = describe("job_recent_gap", "1 for five minutes after a job got a gap notice.", jobLabels...)
)

var descJobs = []*prometheus.Desc{descJobBacklog, descJobHistoryShare, descJobGap}

func (col *Collector) collectJobs(out *sink) {
	for _, reading := range col.JobProgress() {
		series := out.forRealm(reading.Realm, reading.Service, reading.URI, string(reading.Match), reading.Topic)
		series.gauge(descJobBacklog, float64(reading.Backlog))
		series.gauge(descJobHistoryShare, reading.HistoryFraction)
		gap := 0.0
		if !reading.LastPossibleLoss.IsZero() {
			gap = 1
		}
		series.gauge(descJobGap, gap)
	}
}
