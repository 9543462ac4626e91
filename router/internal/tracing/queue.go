package tracing

import (
	"context"
	"log/slog"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/sdk/trace"
)

const (
	// queueSizeVariable is the environment variable with which OpenTelemetry sizes its queue of spans.
	queueSizeVariable = "OTEL_BSP_MAX_QUEUE_SIZE"
	// dropLogDelay is how long dropped spans are counted for one log line.
	dropLogDelay = time.Second
)

// spanQueue is the SDK's batching processor, except that it logs the spans for which its queue has no room. The SDK reports
// them to no handler, so spanQueue drops them before the SDK would.
type spanQueue struct {
	trace.SpanProcessor
	size int64
	log  *slog.Logger
	// waiting counts the spans that the SDK has got and has not begun to export. The SDK's queue holds no more than these.
	waiting atomic.Int64
	// dropped counts the dropped spans that are not logged yet.
	dropped atomic.Int64
}

func newSpanQueue(exporter trace.SpanExporter, log *slog.Logger) *spanQueue {
	size, err := strconv.Atoi(os.Getenv(queueSizeVariable))
	if err != nil || size <= 0 {
		size = trace.DefaultMaxQueueSize
	}
	q := &spanQueue{size: int64(size), log: log}
	q.SpanProcessor = trace.NewBatchSpanProcessor(
		dequeuingExporter{SpanExporter: exporter, queue: q}, trace.WithBatchTimeout(time.Second), trace.WithMaxQueueSize(size))
	return q
}

// OnEnd queues a span, or drops it if the queue is full.
func (q *spanQueue) OnEnd(span trace.ReadOnlySpan) {
	if q.waiting.Add(1) <= q.size {
		q.SpanProcessor.OnEnd(span)
		return
	}
	q.waiting.Add(-1)
	if q.dropped.Add(1) == 1 {
		time.AfterFunc(dropLogDelay, q.logDropped)
	}
}

// Shutdown exports the queued spans, until ctx ends.
func (q *spanQueue) Shutdown(ctx context.Context) error {
	q.logDropped()
	return q.SpanProcessor.Shutdown(ctx)
}

func (q *spanQueue) logDropped() {
	if spans := q.dropped.Swap(0); spans > 0 {
		q.log.Warn("spans were dropped because their queue was full: sample fewer calls, or raise "+queueSizeVariable, "spans", spans, "queueSize", q.size)
	}
}

// dequeuingExporter subtracts the spans that it exports from those that wait in a spanQueue.
type dequeuingExporter struct {
	trace.SpanExporter
	queue *spanQueue
}

// ExportSpans implements trace.SpanExporter.
func (e dequeuingExporter) ExportSpans(ctx context.Context, spans []trace.ReadOnlySpan) error {
	e.queue.waiting.Add(-int64(len(spans)))
	return e.SpanExporter.ExportSpans(ctx, spans)
}
