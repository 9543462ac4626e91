package figures

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	wampclient "github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	bystanderProcedure = "figures.bystander"
	bystanderCallEvery = 20 * time.Millisecond
)

// bystander is a service with a standby, a job and a caller. It is unrelated to the measured load, and so should not be affected by it.
type bystander struct {
	// stopping is the router that is being restarted, or nil. An instance there hands its lease over as planned.
	stopping              atomic.Pointer[lab.Replica]
	calls, failed, losses atomic.Int64
	firstError            atomic.Pointer[error]
}

func bystanderService() map[string]any {
	return map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.KindWampService, "metadata": map[string]any{"name": "bystander"},
		"spec": map[string]any{
			"clusterRef": map[string]any{"name": "figures"}, "realm": realm, "invoke": "first", "hold": "10s",
			"procedures": []any{map[string]any{"uri": bystanderProcedure}},
		},
	}
}

// atFirstTwo returns the configuration of a client that never uses the last router.
func (c *cluster) atFirstTwo(realm string) wampclient.Config {
	return wampclient.Config{
		Addresses: []string{"tcp://" + c.Replicas[0].Address, "tcp://" + c.Replicas[1].Address},
		Realm:     realm, NetDial: c.Dial, MaxBackoff: comebackMost, OnError: func(error) {},
	}
}

// startBystander runs the service and its caller until the context of the cluster ends.
func startBystander(c *cluster, running *sync.WaitGroup) (*bystander, error) {
	s := &bystander{}
	for i := range 2 {
		instance := s.newInstance(c, fmt.Sprint("bystander-", i))
		running.Go(func() { _ = instance.Run(c.ctx) })
	}
	caller, err := wampclient.Dial(c.ctx, c.atFirstTwo(realm))
	if err != nil {
		return nil, err
	}
	running.Go(func() {
		defer caller.Close()
		for c.pause(bystanderCallEvery) == nil {
			_, err := caller.Call(c.ctx, bystanderProcedure, "x")
			s.calls.Add(1)
			if err != nil && c.ctx.Err() == nil {
				s.failed.Add(1)
				s.firstError.CompareAndSwap(nil, &err)
			}
		}
	})
	return s, nil
}

func (s *bystander) newInstance(c *cluster, name string) *wampclient.Service {
	var address atomic.Value
	instance := wampclient.NewService(func(cfg *wampclient.Config) {
		*cfg = c.atFirstTwo(realm)
		cfg.Instance = name
		cfg.OnConnect = func(_ context.Context, session *wampclient.Setup) { address.Store(session.Address) }
	})
	instance.Procedure(bystanderProcedure, wampclient.Func(func(_ context.Context, _ *wampclient.Invocation, text string) (string, error) {
		return text, nil
	}), wampclient.RegisterOptions{Invoke: wampclient.InvokeFirst})
	instance.Job(func(ctx context.Context, _ *wampclient.Lease) error {
		at := address.Load()
		<-ctx.Done()
		if r := s.stopping.Load(); c.ctx.Err() == nil && (r == nil || at != "tcp://"+r.Address) {
			s.losses.Add(1)
		}
		return nil
	})
	return instance
}

func (s *bystander) row() Row {
	measured := fmt.Sprintf("%d leases, %d of %s calls", s.losses.Load(), s.failed.Load(), grouped(s.calls.Load()))
	if err := s.firstError.Load(); err != nil {
		measured += fmt.Sprintf(" (%v)", *err)
	}
	return Row{"... leases and calls that a service in another realm loses, whose router is not the killed one", "0", measured, promise(s.losses.Load()+s.failed.Load() == 0)}
}
