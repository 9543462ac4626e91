// Package tracing finds the trace context in WAMP messages, and sends spans of calls to an OpenTelemetry collector.
package tracing

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/sdk/trace"
	api "go.opentelemetry.io/otel/trace"
)

// Config configures a Tracer.
type Config struct {
	// Endpoint is the URL of a receiver of OTLP over gRPC.
	Endpoint string
	// PerMillion is how many of a million calls without a trace context begin a trace.
	PerMillion int
	// Cluster, Replica and Version identify the router in each span.
	Cluster, Replica, Version string
	Logger                    *slog.Logger
}

// Tracer creates the OpenTelemetry spans of a router's calls.
type Tracer struct {
	provider   *trace.TracerProvider
	tracer     api.Tracer
	perMillion int
	state      string
}

// Start returns a Tracer. The Tracer connects to c.Endpoint when it has spans to send, and drops spans while it cannot
// connect.
func Start(ctx context.Context, c Config) (*Tracer, error) {
	exporter, err := otlptracegrpc.New(ctx, otlptracegrpc.WithEndpointURL(withDefaultPort(c.Endpoint)))
	if err != nil {
		return nil, err
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { c.Logger.Warn("sending spans failed", "error", err) }))
	about, err := newResource(ctx, c)
	if err != nil { // continue, because the returned resource has those attributes that were valid
		c.Logger.Warn("OTEL_RESOURCE_ATTRIBUTES is malformed", "error", err)
	}
	provider := trace.NewTracerProvider(
		trace.WithSpanProcessor(newSpanQueue(exporter, c.Logger)), trace.WithSampler(trace.AlwaysSample()),
		trace.WithResource(about),
	)
	return &Tracer{provider: provider, tracer: provider.Tracer("github.com/wamp-operator/wamp-operator/router"), perMillion: c.PerMillion}, nil
}

// otlpPort is the standard port of OTLP over gRPC.
const otlpPort = "4317"

// withDefaultPort adds otlpPort to an http URL without a port. gRPC would dial 443, even without TLS.
func withDefaultPort(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" || u.Port() != "" {
		return endpoint
	}
	u.Host = net.JoinHostPort(u.Hostname(), otlpPort)
	return u.String()
}

// newResource returns the OpenTelemetry resource that identifies the router in all spans. OTEL_SERVICE_NAME and
// OTEL_RESOURCE_ATTRIBUTES take precedence over c.
func newResource(ctx context.Context, c Config) (*resource.Resource, error) {
	return resource.New(ctx, resource.WithTelemetrySDK(), resource.WithAttributes(
		attribute.String("service.name", "wamp-router"), attribute.String("service.namespace", c.Cluster),
		attribute.String("service.instance.id", c.Replica), attribute.String("service.version", c.Version),
	), resource.WithFromEnv())
}

// WithState returns a Tracer whose spans inherit state, the W3C tracestate of their parent.
func (t *Tracer) WithState(state string) *Tracer {
	if state == "" {
		return t
	}
	with := *t
	with.state = strings.Clone(state) // the span outlives the read buffer that state points into
	return &with
}

// Close sends the remaining spans, until ctx ends. It does nothing on a nil Tracer.
func (t *Tracer) Close(ctx context.Context) error {
	if t == nil {
		return nil
	}
	return t.provider.Shutdown(ctx)
}

// Span is the OpenTelemetry span of a call or invocation. It is nil if the call is not sampled.
type Span struct {
	span    api.Span
	context string
}

const header = "traceparent"

// Call begins the span of a call from its CALL to its answer. The parent is the trace context of the
// caller; it may be empty.
func (t *Tracer) Call(parent, realm, uri string) *Span {
	if parent == "" && rand.IntN(1e6) >= t.perMillion {
		return nil
	}
	return t.begin(parent, realm, uri, uri, api.WithSpanKind(api.SpanKindServer))
}

// Invocation begins the span of a call at its callee, from INVOCATION to YIELD or ERROR.
func (t *Tracer) Invocation(parent, realm, uri string) *Span {
	if parent == "" {
		return nil
	}
	return t.begin(parent, realm, uri, uri, api.WithSpanKind(api.SpanKindClient))
}

// Queued records a span for the time that a call has waited because its callee was at its concurrency limit.
func (t *Tracer) Queued(parent, realm, uri string, since time.Time) {
	if parent == "" {
		return
	}
	if s := t.begin(parent, realm, uri, uri+" queued", api.WithTimestamp(since)); s != nil {
		s.span.End() // without a status code, because the call goes on
	}
}

func (t *Tracer) begin(parent, realm, uri, name string, options ...api.SpanStartOption) *Span {
	ctx := context.Background()
	if parent != "" {
		ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{header: parent, "tracestate": t.state})
		if !api.SpanContextFromContext(ctx).IsSampled() {
			return nil
		}
	}
	options = append(options, api.WithAttributes(
		attribute.String("rpc.system.name", "wamp"), attribute.String("rpc.method", uri), attribute.String("wamp.realm", realm),
		// These two attributes are for OpenTelemetry semantic conventions before 1.39.
		attribute.String("rpc.system", "wamp"), attribute.String("rpc.service", realm)))
	ctx, span := t.tracer.Start(ctx, name, options...)
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, carrier)
	return &Span{span, carrier[header]}
}

// Context returns the W3C traceparent to pass to the span's children.
func (s *Span) Context() string { return s.context }

// SetServer sets the span's attribute server.address. It does nothing if address is nil, as for a session without a socket.
func (s *Span) SetServer(address net.Addr) {
	if address == nil {
		return
	}
	host, _, err := net.SplitHostPort(address.String())
	if err != nil { // a Unix socket
		host = address.String()
	}
	s.span.SetAttributes(attribute.String("server.address", host))
}

// End ends the span. err is "" for success, and otherwise an error URI or a word that says how the call ended.
func (s *Span) End(err string) {
	if s == nil {
		return
	}
	uri := ""
	if strings.Contains(err, ".") {
		uri = err
	}
	s.EndWithURI(err, uri)
}

// EndWithURI is like End, but takes the error type err and the URI of the ERROR message separately. uri is empty if there
// was no answer.
func (s *Span) EndWithURI(err, uri string) {
	status := strings.Clone(uri) // the span outlives the read buffer that uri points into
	if err == "" {
		status = "OK"
	}
	if status != "" {
		s.span.SetAttributes(attribute.String("rpc.response.status_code", status))
	}
	if err != "" {
		s.span.SetStatus(codes.Error, "")
		s.span.SetAttributes(attribute.String("error.type", err))
	}
	s.span.End()
}
