package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/internal/realms"
)

// The number of series with the label realm depends on the resources that tenants declare, so it is limited per scrape. Half
// of the limit is divided equally among the realms, and the other half goes to realms that need more. Metrics are collected
// in a fixed order, so the same series are omitted each time.

const (
	// memoryPerSeries sets the limit of series in a scrape: one for each memoryPerSeries bytes of limits.memory. A scrape
	// uses about a quarter of that for each series.
	memoryPerSeries = 2 << 10
	// minSeries and maxSeries clamp the limit of series for routers with very little or very much memory.
	minSeries = 10_000
	maxSeries = 500_000
)

var descOmitted = describe("series_omitted", "Number of series with the label realm that this scrape has omitted, because there are more than limits.memory allows.")

// sink passes the metrics of one scrape to Prometheus, and enforces the limit of series.
type sink struct {
	out chan<- prometheus.Metric
	// realms holds the served realms, sorted by name. deleted holds the names of deleted realms, which get no series.
	realms  []*realms.Realm
	deleted map[string]bool
	// seriesPerRealm is the number of Prometheus series that one scrape reserves for each realm. used maps a realm's name to
	// how many of them it has used.
	seriesPerRealm int
	used           map[string]int
	// spareSeries is the number of Prometheus series that are left for realms that have used up their reserved series.
	spareSeries int
	omitted     int
}

func (col *Collector) newSink(out chan<- prometheus.Metric) *sink {
	most := maxSeries
	if col.Memory.Limit() > 0 {
		most = int(min(max(col.Memory.Limit()/memoryPerSeries, minSeries), maxSeries))
	}
	s := &sink{out: out, used: map[string]int{}, deleted: map[string]bool{}}
	for realm := range col.Realms.All {
		if realm.Access.Load() == nil {
			s.deleted[realm.Name] = true
		} else {
			s.realms = append(s.realms, realm)
		}
	}
	slices.SortFunc(s.realms, func(a, b *realms.Realm) int { return cmp.Compare(a.Name, b.Name) })
	s.seriesPerRealm = most / 2 / max(1, len(s.realms))
	s.spareSeries = most - s.seriesPerRealm*len(s.realms)
	for _, realm := range s.realms {
		s.used[realm.Name] = 0
	}
	return s
}

// gauge emits a gauge without counting it against the limit of series. It is for metrics of the router as a whole.
func (s *sink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// counter emits a counter without counting it against the limit of series. It is for metrics of the router as a whole.
func (s *sink) counter(d *prometheus.Desc, v uint64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
}

// forRealm returns a sink whose series count against the given realm's limit of series. Their label values begin with the
// realm's name and the given labels.
func (s *sink) forRealm(realm string, labels ...string) realmSink {
	return realmSink{parent: s, labels: slices.Clip(append([]string{realm}, labels...))}
}

type realmSink struct {
	parent *sink
	labels []string
	// reserved is true if reserve has already counted this sink's series against the limit.
	reserved bool
}

// with returns a copy of s with one more label value.
func (s realmSink) with(label string) realmSink {
	s.labels = slices.Clip(append(s.labels, label))
	return s
}

// reserve counts the given number of series against the scrape's limit, and returns a sink that emits them without counting
// again. It returns false if they do not all fit.
func (s realmSink) reserve(series int) (realmSink, bool) {
	s.reserved = s.take(series)
	return s, s.reserved
}

// admit counts the given number of series against the scrape's limit, and reports whether they fit. If not, they are counted
// as omitted.
func (s realmSink) admit(series int) bool {
	if s.reserved || s.take(series) {
		return true
	}
	if !s.parent.deleted[s.labels[0]] {
		s.parent.omitted += series
	}
	return false
}

func (s realmSink) take(series int) bool {
	realm := s.labels[0]
	used, served := s.parent.used[realm]
	switch {
	case s.parent.deleted[realm]:
		return false
	case served && used+series <= s.parent.seriesPerRealm:
		s.parent.used[realm] += series
	case series <= s.parent.spareSeries:
		s.parent.spareSeries -= series
	default:
		return false
	}
	return true
}

func (s realmSink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	if s.admit(1) {
		s.parent.gauge(d, v, append(s.labels, labels...)...)
	}
}

func (s realmSink) counter(d *prometheus.Desc, v uint64, labels ...string) {
	if s.admit(1) {
		s.parent.counter(d, v, append(s.labels, labels...)...)
	}
}
