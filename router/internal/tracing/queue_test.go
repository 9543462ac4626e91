package tracing

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/sdk/trace"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
)

// slowExporter counts spans, and takes 100 ms for each export.
type slowExporter struct{ spans atomic.Int64 }

func (e *slowExporter) ExportSpans(_ context.Context, spans []trace.ReadOnlySpan) error {
	time.Sleep(100 * time.Millisecond)
	e.spans.Add(int64(len(spans)))
	return nil
}

func (*slowExporter) Shutdown(context.Context) error { return nil }

func TestEachSpanIsExportedOrLogged(t *testing.T) {
	const spans = 6000
	for size, wantDrops := range map[string]bool{"": true, "100": true, "6000": false} {
		t.Setenv(queueSizeVariable, size)
		synctest.Test(t, func(t *testing.T) {
			var log logbuffer.Buffer
			var exporter slowExporter
			provider := trace.NewTracerProvider(trace.WithSpanProcessor(newSpanQueue(&exporter, slog.New(slog.NewTextHandler(&log, nil)))))
			defer func() { _ = provider.Shutdown(t.Context()) }()
			for range spans {
				_, span := provider.Tracer("test").Start(t.Context(), "add")
				span.End()
			}
			time.Sleep(time.Minute)
			missing := spans - exporter.spans.Load()
			logged := strings.Contains(log.String(), fmt.Sprintf(" spans=%d ", missing))
			if (missing > 0) != wantDrops || logged != wantDrops {
				t.Errorf("queue size %q: %d spans are missing, and the log is %q, want drops and their number logged: %t", size, missing, log.String(), wantDrops)
			}
		})
	}
}
