package keda

import (
	"context"
	"math"
	"time"

	"github.com/go-logr/logr"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/keda/externalscaler"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

const (
	// reportTimeout is how long a request from KEDA waits for routers that have not reported yet.
	reportTimeout = 2 * time.Second
	// pollInterval is how often a gRPC stream checks for changes that trigger no notification.
	pollInterval = 5 * time.Second
	// activeResendInterval is how often StreamIsActive repeats that the workload is active. KEDA may have missed the first message,
	// and measures its cooldown period from the last one.
	activeResendInterval = 5 * time.Second
)

// Server answers KEDA's gRPC requests with the number of open calls. It implements externalscaler.ExternalScalerServer.
type Server struct {
	externalscaler.UnimplementedExternalScalerServer
	Resolver *attachment.Resolver
	Loads    *routerstate.Loads
	Log      logr.Logger

	// stopping is closed when the operator stops.
	stopping chan struct{}
}

// IsActive implements externalscaler.ExternalScalerServer.
func (s *Server) IsActive(ctx context.Context, ref *externalscaler.ScaledObjectRef) (*externalscaler.IsActiveResponse, error) {
	t, err := parseTrigger(ref)
	if err != nil {
		return nil, err
	}
	load, err := s.awaitLoad(ctx, t)
	if err != nil {
		return nil, err
	}
	return &externalscaler.IsActiveResponse{Result: t.isActive(load)}, nil
}

// isActive reports whether the workload needs at least one pod, which it does if its open calls exceed activationCalls. If
// activationCalls is 0, a recently answered call is enough too.
func (t trigger) isActive(load routerstate.Load) bool {
	return load.Calls() > t.activationCalls || load.Answered && t.activationCalls == 0
}

// GetMetricSpec implements externalscaler.ExternalScalerServer.
func (s *Server) GetMetricSpec(ctx context.Context, ref *externalscaler.ScaledObjectRef) (*externalscaler.GetMetricSpecResponse, error) {
	t, err := parseTrigger(ref)
	if err != nil {
		return nil, err
	}
	target := t.targetCalls
	if target == 0 {
		d, err := await(ctx, func() (*declaration, <-chan struct{}, error) {
			d, err := s.find(ctx, t)
			return d, nil, err
		})
		if err != nil {
			return nil, err
		}
		target = float64(d.concurrency)
		if target == 0 {
			return nil, status.Errorf(codes.InvalidArgument,
				"the trigger of ScaledObject %s: set %s, the calls for each callee pod; %s has no concurrency to take it from",
				t.scaledObject, keyTargetCalls, t.subject())
		}
	}
	return &externalscaler.GetMetricSpecResponse{MetricSpecs: []*externalscaler.MetricSpec{{
		MetricName: metricName(t), TargetSize: max(1, int64(math.Round(target))), TargetSizeFloat: target,
	}}}, nil
}

// StreamMetricSpec implements externalscaler.ExternalScalerServer. It sends a new target value when the declared concurrency
// changes.
func (s *Server) StreamMetricSpec(ref *externalscaler.ScaledObjectRef, stream externalscaler.ExternalScaler_StreamMetricSpecServer) error {
	if _, err := parseTrigger(ref); err != nil {
		return err
	}
	var sent float64
	for {
		spec, err := s.GetMetricSpec(stream.Context(), ref)
		if err == nil && spec.MetricSpecs[0].TargetSizeFloat != sent {
			if err := stream.Send(spec); err != nil {
				return err
			}
			sent = spec.MetricSpecs[0].TargetSizeFloat
		}
		select {
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-s.stopping:
			return nil
		case <-time.After(pollInterval):
		}
	}
}

func metricName(t trigger) string { return "wamp-calls-" + t.declaration.Name }

// GetMetrics implements externalscaler.ExternalScalerServer.
func (s *Server) GetMetrics(ctx context.Context, request *externalscaler.GetMetricsRequest) (*externalscaler.GetMetricsResponse, error) {
	t, err := parseTrigger(request.GetScaledObjectRef())
	if err != nil {
		return nil, err
	}
	load, err := s.awaitLoad(ctx, t)
	if err != nil {
		return nil, err
	}
	return &externalscaler.GetMetricsResponse{MetricValues: []*externalscaler.MetricValue{{
		MetricName: metricName(t), MetricValue: int64(load.Calls()), MetricValueFloat: float64(load.Calls()),
	}}}, nil
}

// StreamIsActive implements externalscaler.ExternalScalerServer. The stream stays open during transient errors, so that a
// waiting call can start a callee as soon as the error ends.
func (s *Server) StreamIsActive(ref *externalscaler.ScaledObjectRef, stream externalscaler.ExternalScaler_StreamIsActiveServer) error {
	t, err := parseTrigger(ref)
	if err != nil {
		return err
	}
	log := s.Log.WithValues("scaledObject", t.scaledObject, "procedure", t.declaration.NamespacedName)
	var sent time.Time
	last, lastError := false, ""
	for {
		load, changed, err := s.load(stream.Context(), t)
		if text := textOf(err); text != lastError {
			lastError = text
			if text == "" {
				log.Info("the calls of the procedure are known again")
			} else {
				log.Info("the callees are not scaled", "reason", text)
			}
		}
		if err == nil {
			active := t.isActive(load)
			if sent.IsZero() || active != last || active && time.Since(sent) >= activeResendInterval {
				if err := stream.Send(&externalscaler.IsActiveResponse{Result: active}); err != nil {
					return err
				}
				sent, last = time.Now(), active
			}
		}
		select {
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-s.stopping:
			return nil
		case <-changed:
		case <-time.After(pollInterval):
		}
	}
}

// load returns the open calls of the trigger's procedure or service, and a channel that is closed when they may have
// changed. The channel is nil if the object was not found.
func (s *Server) load(ctx context.Context, t trigger) (routerstate.Load, <-chan struct{}, error) {
	d, err := s.find(ctx, t)
	if err != nil {
		return routerstate.Load{}, nil, err
	}
	cluster := d.cluster()
	load, changed, err := s.loadOf(d)
	if err != nil {
		err = status.Errorf(codes.Unavailable, "WampCluster %s: %v", cluster, err)
	}
	return load, changed, err
}

// awaitLoad returns the open calls of the trigger's procedure or service. It waits up to reportTimeout for routers that have
// not reported yet.
func (s *Server) awaitLoad(ctx context.Context, t trigger) (routerstate.Load, error) {
	return await(ctx, func() (routerstate.Load, <-chan struct{}, error) { return s.load(ctx, t) })
}

// await retries request for up to reportTimeout while it fails with codes.Unavailable. request may return a channel that is
// closed when a retry could succeed.
func await[T any](ctx context.Context, request func() (T, <-chan struct{}, error)) (T, error) {
	end := time.NewTimer(reportTimeout)
	defer end.Stop()
	for {
		answer, changed, err := request()
		if status.Code(err) != codes.Unavailable {
			return answer, err
		}
		select {
		case <-ctx.Done():
			return answer, err
		case <-end.C:
			return answer, err
		case <-changed:
		case <-time.After(reportTimeout / 10):
		}
	}
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return status.Convert(err).Message()
}
