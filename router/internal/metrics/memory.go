package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descClientMemory = describe("client_memory_bytes", "Memory that the router uses for the data of its clients, in bytes. limits.memory is its upper limit.")
	descMemoryWaits  = describe("client_memory_waits_total", "Times that reading a large message was paused because limits.memory was used up.")
)

var descMemory = []*prometheus.Desc{descClientMemory, descMemoryWaits}

// collectMemory emits the metrics of the memory budget for clients. Requests that were refused for lack of memory are
// counted in descLimitRefusals.
func (col *Collector) collectMemory(out *sink) {
	out.gauge(descClientMemory, float64(col.Memory.Used()))
	out.counter(descMemoryWaits, col.Clients.Stats.MemoryWaits.Load())
}
