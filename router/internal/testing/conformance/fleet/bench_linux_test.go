package fleet_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

const (
	instancesPerService = 10
	// servicesAtOnce is how many services start or hand over at the same time.
	servicesAtOnce = 50
	// restTime is longer than the interval of the pings of 10,000 idle callees at three routers.
	restTime = 5 * time.Second
)

// BenchmarkServicesWithState measures the CPU time of three router processes with many WampServices, whose instances use WhileActive.
// At rest, the routers ping the instances. In a handover, one instance saves and another loads; that time includes the pings.
// See make bench-services.
func BenchmarkServicesWithState(b *testing.B) {
	for _, services := range []int{100, 1000} {
		b.Run(fmt.Sprint(services), func(b *testing.B) {
			f := startStatefulFleet(b, services)
			time.Sleep(restTime)
			before := suite.CPUTime(b, f.routers)
			time.Sleep(restTime)
			resting := suite.CPUTime(b, f.routers) - before

			before = suite.CPUTime(b, f.routers)
			for b.Loop() {
				f.forEachService(f.handOver)
			}
			handovers := float64(b.N * services)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(1000*resting.Seconds()/restTime.Seconds(), "router-ms/s-at-rest")
			b.ReportMetric(1000*(suite.CPUTime(b, f.routers)-before).Seconds()/handovers, "router-ms/handover")
			b.ReportMetric(handovers/b.Elapsed().Seconds(), "handovers/s")
			if err := f.firstError.Load(); err != nil {
				b.Logf("an error of an instance may have distorted the figures: %v", *err)
			}
			if saves := f.saves.Load(); float64(saves) != handovers {
				b.Errorf("%d instances have saved in %v handovers", saves, handovers)
			}
		})
	}
}

// statefulFleet is a cluster with WampServices whose instances keep state.
type statefulFleet struct {
	b       *testing.B
	routers []suite.Process
	admin   *client.Client
	// loads has a channel for each service, which receives a value when one of its instances loads.
	loads []chan struct{}
	saves atomic.Int64
	// firstError is the first background error of an instance, such as a lost session.
	firstError atomic.Pointer[error]
}

func startStatefulFleet(b *testing.B, services int) *statefulFleet {
	const header = "\n---\napiVersion: wamp-operator.io/v1alpha1\n"
	var documents strings.Builder
	f := &statefulFleet{b: b}
	for i := range services {
		fmt.Fprintf(&documents, header+"kind: WampService\nmetadata: {name: s%d}\n", i)
		fmt.Fprintf(&documents, "spec: {clusterRef: {name: test}, realm: realm1, procedures: [{uri: fleet.s%d., match: prefix}]}\n", i)
		f.loads = append(f.loads, make(chan struct{}, 1))
	}
	f.routers = suite.Processes(b, 3, documents.String())
	var err error
	f.admin, err = client.Dial(b.Context(), client.Config{Addresses: []string{f.routers[0].Address}, Realm: "realm1", SilenceTimeout: -1})
	must.Succeed(b, err)
	b.Cleanup(f.admin.Close)

	var running sync.WaitGroup
	b.Cleanup(func() {
		// End the routers first, because each stopping instance would otherwise hand over to another that stops.
		for _, r := range f.routers {
			_ = r.Kill()
		}
		running.Wait()
	})
	f.forEachService(func(ctx context.Context, service int) error {
		for instance := range instancesPerService {
			s := f.newInstance(service, instance)
			running.Go(func() { _ = s.Run(b.Context()) }) // an instance that fails does not become ready
			if err := awaitSignal(ctx, s.Ready()); err != nil {
				return err
			}
		}
		return awaitSignal(ctx, f.loads[service])
	})
	return f
}

func (f *statefulFleet) newInstance(service, instance int) *client.Service {
	s := client.NewService(func(cfg *client.Config) {
		cfg.Addresses = []string{f.routers[(service+instance)%len(f.routers)].Address}
		cfg.Realm = "realm1"
		cfg.Instance = fmt.Sprintf("s%d-%d", service, instance)
		// The client sends no pings of its own, as with Autobahn, so that the routers have to ping it.
		cfg.SilenceTimeout = -1
		cfg.KeepAlive = -1
		cfg.OnError = func(err error) { f.firstError.CompareAndSwap(nil, &err) }
	})
	s.Procedure(fmt.Sprintf("fleet.s%d.get", service), func(context.Context, *client.Invocation) (any, error) { return instance, nil })
	s.WhileActive(func(_ context.Context, tenure *client.Tenure) error {
		select {
		case f.loads[service] <- struct{}{}:
		case <-f.b.Context().Done():
		}
		if err := tenure.Serve(); err != nil {
			return err
		}
		f.saves.Add(1)
		return nil
	})
	return s
}

// handOver makes a standby of a service active, and waits until it has loaded.
func (f *statefulFleet) handOver(ctx context.Context, service int) error {
	if _, err := f.admin.Call(ctx, "wamp.registration.switchover", client.Kwargs{"service": fmt.Sprint("s", service)}); err != nil {
		return err
	}
	return awaitSignal(ctx, f.loads[service])
}

func (f *statefulFleet) forEachService(do func(ctx context.Context, service int) error) {
	ctx, cancel := context.WithTimeout(f.b.Context(), 3*time.Minute)
	defer cancel()
	errs := make([]error, servicesAtOnce)
	var workers sync.WaitGroup
	for worker := range servicesAtOnce {
		workers.Go(func() {
			for service := worker; service < len(f.loads) && errs[worker] == nil; service += servicesAtOnce {
				errs[worker] = do(ctx, service)
			}
		})
	}
	workers.Wait()
	must.Succeed(f.b, cmp.Or(errs...))
}

func awaitSignal(ctx context.Context, signal <-chan struct{}) error {
	select {
	case <-signal:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
