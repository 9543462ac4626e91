package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descKept  = describe("client_memory_bytes", "Memory that the router uses for the data of its clients, in bytes. limits.memory is its upper limit.")
	descWaits = describe("client_memory_waits_total", "Times that reading a large message was paused because limits.memory was used up.")
)

var descMemory = []*prometheus.Desc{descKept, descWaits}

// collectMemory reports the memory for clients. Requests that were refused because of it are in
// descBeyond.
func (r *Collector) collectMemory(out *sink) {
	out.gauge(descKept, float64(r.Memory.Used()))
	out.counter(descWaits, r.Clients.Stats.MemoryWaits.Load())
}
