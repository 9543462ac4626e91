package oracle

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// counterSuffixes are the name suffixes of counters, including the counters of a histogram.
var counterSuffixes = []string{"_total", "_bucket", "_count", "_sum"}

func isCounter(series string) bool {
	name, _, _ := strings.Cut(series, "{")
	return slices.ContainsFunc(counterSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
}

// scrape returns the sums of the metrics of some replicas, and checks that no counter has fallen since the previous scrape.
// No fault may begin meanwhile.
func (r *run) scrape(replicas ...int) routertest.Metrics {
	if r.scraped == nil {
		return r.cluster.Metrics(replicas...)
	}
	sums := routertest.Metrics{}
	for _, i := range replicas {
		metrics := r.cluster.Metrics(i)
		r.do(func() {
			for series, value := range metrics {
				sums[series] += value
				if before := r.scraped[i][series]; value < before && isCounter(series) {
					r.failf("counters", "at %v %s of r%d has fallen from %v to %v", r.now(), series, i, before, value)
				}
			}
			r.scraped[i] = metrics
		})
	}
	return sums
}

// checkCounters checks that no counter of any replica has fallen.
func (r *run) checkCounters() {
	if r.scraped != nil {
		r.scrape(r.cluster.Running()...)
	}
}

// restart starts a replica again, whose counters then begin at 0.
func (r *run) restart(replica int) {
	r.do(func() { delete(r.scraped, replica) })
	r.cluster.Start(replica)
}
