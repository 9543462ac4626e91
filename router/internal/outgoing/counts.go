package outgoing

import (
	"strconv"
	"sync/atomic"
)

// requestCounts counts outgoing HTTP requests, including retries, by their result.
type requestCounts struct {
	denied, failed atomic.Uint64
	byClass        [4]atomic.Uint64 // 2xx to 5xx
}

func (c *requestCounts) add(a *attempt) {
	switch {
	case a.denied():
		c.denied.Add(1)
	case a.err != nil:
		c.failed.Add(1)
	default:
		c.byClass[min(a.status/100, 5)-2].Add(1)
	}
}

// byResult maps each value of the metric label "result" to its number of requests.
func (c *requestCounts) byResult() map[string]uint64 {
	all := map[string]uint64{"denied": c.denied.Load(), "error": c.failed.Load()}
	for i := range c.byClass {
		all[strconv.Itoa(i+2)+"xx"] = c.byClass[i].Load()
	}
	return all
}
