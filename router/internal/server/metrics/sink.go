package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/internal/server/realms"
)

// The series with the label realm follow from what tenants declare, so one scrape has a bounded number of them. Half
// of that number is divided equally among the realms, and the other half goes to those that need more. Everything is
// collected in a fixed order, so the same series are omitted each time.

const (
	// memoryPerSeries is how much of limits.memory allows one series. A scrape takes about a quarter of that.
	memoryPerSeries = 2 << 10
	// minSeries and maxSeries bound the number for very small and very large routers.
	minSeries = 10_000
	maxSeries = 500_000
)

var descOmitted = describe("series_omitted", "Number of series with the label realm that this scrape has omitted, because there are more than limits.memory allows.")

// sink takes the metrics of one scrape.
type sink struct {
	out chan<- prometheus.Metric
	// realms are those that are served, sorted by name. deleted are the others, which get no series.
	realms  []*realms.Realm
	deleted map[string]bool
	// share is the number of series that each realm may have, and used the number that it has of them.
	share int
	used  map[string]int
	// spare is the number of series that are left for realms above their share.
	spare   int
	omitted int
}

func (r *Collector) newSink(out chan<- prometheus.Metric) *sink {
	most := maxSeries
	if r.Memory.Limit() > 0 {
		most = int(min(max(r.Memory.Limit()/memoryPerSeries, minSeries), maxSeries))
	}
	s := &sink{out: out, used: map[string]int{}, deleted: map[string]bool{}}
	for realm := range r.Realms.All {
		if realm.Access.Load() == nil {
			s.deleted[realm.Name] = true
		} else {
			s.realms = append(s.realms, realm)
		}
	}
	slices.SortFunc(s.realms, func(a, b *realms.Realm) int { return cmp.Compare(a.Name, b.Name) })
	s.share = most / 2 / max(1, len(s.realms))
	s.spare = most - s.share*len(s.realms)
	for _, realm := range s.realms {
		s.used[realm.Name] = 0
	}
	return s
}

// gauge adds a series of the router as a whole.
func (s *sink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// counter adds a series of the router as a whole.
func (s *sink) counter(d *prometheus.Desc, v uint64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
}

// of returns the sink for series whose first labels are the realm and the given ones.
func (s *sink) of(realm string, labels ...string) realmSink {
	return realmSink{all: s, labels: slices.Clip(append([]string{realm}, labels...))}
}

type realmSink struct {
	all    *sink
	labels []string
	// reserved reports that its series are counted already.
	reserved bool
}

// with returns the sink with a further label.
func (s realmSink) with(label string) realmSink {
	s.labels = slices.Clip(append(s.labels, label))
	return s
}

// reserve counts some series if the scrape has room for all of them, and returns the sink that takes them.
func (s realmSink) reserve(series int) (realmSink, bool) {
	s.reserved = s.take(series)
	return s, s.reserved
}

// admit counts some series, and reports whether the scrape has room for them.
func (s realmSink) admit(series int) bool {
	if s.reserved || s.take(series) {
		return true
	}
	if !s.all.deleted[s.labels[0]] {
		s.all.omitted += series
	}
	return false
}

func (s realmSink) take(series int) bool {
	realm := s.labels[0]
	used, served := s.all.used[realm]
	switch {
	case s.all.deleted[realm]:
		return false
	case served && used+series <= s.all.share:
		s.all.used[realm] += series
	case series <= s.all.spare:
		s.all.spare -= series
	default:
		return false
	}
	return true
}

func (s realmSink) gauge(d *prometheus.Desc, v float64, labels ...string) {
	if s.admit(1) {
		s.all.gauge(d, v, append(s.labels, labels...)...)
	}
}

func (s realmSink) counter(d *prometheus.Desc, v uint64, labels ...string) {
	if s.admit(1) {
		s.all.counter(d, v, append(s.labels, labels...)...)
	}
}
