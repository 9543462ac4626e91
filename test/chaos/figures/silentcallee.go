package figures

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/autobahn"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// primary is the number of the callee that is active at first.
const primary = 1

// libraries returns one procedure with the policy first for each client library and transport. Each spec also has the
// given field.
func libraries(key string, value any) specs {
	all := specs{}
	for _, uri := range []string{"js.websocket", "python.websocket", "python.rawsocket"} {
		all[uri] = fields{"invoke": "first", key: value}
	}
	return all
}

// startLibraries starts a primary callee for each procedure on the first host, and one standby for all procedures
// outside that host.
func (s *service) startLibraries() error {
	host := s.Hosts[0]
	for uri := range s.policies {
		address := host.AddressOf(len(s.callees) % len(s.Replicas))
		cfg := autobahn.Config{
			Python: strings.HasPrefix(uri, "python."), URLs: webSocket(address), Number: primary, Procedures: map[string]string{uri: "first"},
		}
		if strings.HasSuffix(uri, ".rawsocket") {
			cfg.URLs = []string{"tcp://" + address}
		}
		if _, err := s.start(host.Run, cfg); err != nil {
			return err
		}
	}
	_, err := s.start(s.Run, autobahn.Config{Number: standby})
	return err
}

// sessionsLost returns how many callees have lost their first session.
func (s *service) sessionsLost() (n int) {
	for _, c := range s.callees {
		if !c.Stayed() {
			n++
		}
	}
	return n
}

// vanished repeatedly cuts the network of the active callees while their routers stay healthy.
func vanished(ctx context.Context, b *Bench) ([]Row, error) {
	s, err := b.service(ctx, lab.Config{Hosts: 1}, libraries("idempotent", true))
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := s.startLibraries(); err != nil {
		return nil, err
	}
	if err := s.streamAll(20*time.Millisecond, 0); err != nil {
		return nil, err
	}
	var all samples
	for range b.rounds(34) {
		if _, err := s.awaitAll(primary, time.Now().Add(time.Second)); err != nil {
			return nil, err
		}
		s.Hosts[0].SetLine(lab.Rule{Drop: true})
		took, err := s.awaitAll(standby, time.Now())
		if err != nil {
			return nil, err
		}
		all = append(all, took...)
		s.Hosts[0].SetLine(lab.Rule{})
	}
	o, lost := stop(s.streams...), s.sessionsLost()
	return []Row{
		{"the active callee's host vanishes, no `failover`: until the standby answers", "p99 ≤ 1.5 s", all.String(), aim(all.at(.99) <= 1500*time.Millisecond)},
		{"... sessions ended, and `idempotent` calls failed", "0, 0", fmt.Sprintf("%d; %s", lost, o), promise(lost == 0 && o.failed == 0)},
	}, nil
}

// freed cuts the network of the callee that holds a procedure with the policy single, while another callee tries to register it.
func freed(ctx context.Context, b *Bench) ([]Row, error) {
	s, err := b.service(ctx, lab.Config{Hosts: 2}, specs{"only": {"invoke": "single", "hold": "5s", "idempotent": true, "failover": fields{}}})
	if err != nil {
		return nil, err
	}
	defer s.close()
	for i, host := range s.Hosts {
		if _, err := s.start(host.Run, autobahn.Config{Number: i + 1, URLs: webSocket(host.AddressOf(i))}); err != nil {
			return nil, err
		}
	}
	cut := func(i int, silent bool) error { s.Hosts[i].SetLine(lab.Rule{Drop: silent}); return nil }
	// First cut off an idle callee. Without calls, only keep-alive probes can detect the loss.
	_ = cut(0, true)
	idle := time.Now()
	for dropped := ""; !strings.Contains(dropped, `dropped_total{reason="silence"} 1`); time.Sleep(50 * time.Millisecond) {
		if dropped, err = s.admin(ctx, s.Replicas[0], "/metrics"); err != nil {
			return nil, err
		}
	}
	ended := time.Since(idle)
	_ = cut(0, false)
	if err := s.callees[0].AwaitSessions(ctx, 2); err != nil {
		return nil, err
	}
	all, err := s.alternate(1, b.rounds(6), cut)
	o := stop(s.streams...)
	return []Row{
		{"the host of the holder of `single` vanishes, `failover: {}`: until another callee answers", "≤ 3.5 s",
			fmt.Sprintf("%s; %s", all, o), max(promise(o.failed == 0), aim(all.at(1) <= 3500*time.Millisecond))},
		{"... of an idle callee: until its session ends", "≤ 4.5 s", short(ended), aim(ended <= 4500*time.Millisecond)},
	}, err
}

// alternate measures failovers between two callees. In each round, it silences the active callee until the other
// answers, and then waits for the silenced callee to reconnect.
func (s *service) alternate(active, rounds int, silence func(callee int, silent bool) error) (all samples, err error) {
	if err := s.streamAll(20*time.Millisecond, 0); err != nil {
		return nil, err
	}
	for ; rounds > 0; rounds, active = rounds-1, 1-active {
		if _, err := s.awaitAll(active+1, time.Now().Add(time.Second)); err != nil {
			return nil, err
		}
		sessions := s.callees[active].Sessions()
		if err := silence(active, true); err != nil {
			return nil, err
		}
		took, err := s.awaitAll(2-active, time.Now())
		if err != nil {
			return nil, err
		}
		all = append(all, took...)
		if err := silence(active, false); err != nil {
			return nil, err
		}
		if err := s.callees[active].AwaitSessions(s.ctx, sessions+1); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// frozen stops the process of the active callee, which is behind a proxy.
func frozen(ctx context.Context, b *Bench) ([]Row, error) {
	s, err := b.service(ctx, lab.Config{}, specs{"frozen": {"invoke": "first", "idempotent": true, "failover": fields{"unresponsiveAfter": "2s"}}})
	if err != nil {
		return nil, err
	}
	defer s.close()
	for _, number := range []int{primary, standby} {
		if _, err := s.start(s.Run, autobahn.Config{Number: number}); err != nil {
			return nil, err
		}
	}
	all, err := s.alternate(0, b.rounds(10), func(i int, silent bool) error {
		if silent {
			return s.callees[i].Freeze()
		}
		return s.callees[i].Thaw()
	})
	o := stop(s.streams...)
	return []Row{{"the active callee freezes, `unresponsiveAfter: 2s`: until the standby answers", "≤ 2.5 s",
		fmt.Sprintf("%s; %s", all, o), max(promise(o.failed == 0), aim(all.at(1) <= 2500*time.Millisecond))}}, err
}

// computing leaves callees idle for longer than limits.keepAlive. Then it blocks them for 20 s, and fills
// their receive windows meanwhile. That must not look like a lost host. The default unresponsiveAfter would take them for frozen.
func computing(ctx context.Context, b *Bench) ([]Row, error) {
	const block, large = 20 * time.Second, 12
	limits := v1alpha1.RouterLimits{KeepAlive: &metav1.Duration{Duration: 10 * time.Second}}
	s, err := b.service(ctx, lab.Config{Hosts: 1, Limits: limits}, libraries("failover", fields{"unresponsiveAfter": "30s"}))
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := s.startLibraries(); err != nil {
		return nil, err
	}
	caller, err := s.join(0, nil)
	if err != nil {
		return nil, err
	}
	if err := s.pause(35 * time.Second); err != nil {
		return nil, err
	}
	replies := make(chan reply, len(s.policies)*(1+large))
	done := func(r *client.Result, err error) { replies <- replied(r, err) }
	for uri := range s.policies {
		if _, err := s.call(caller, uri); err != nil { // Make one call first, because its answer restarts the limits.keepAlive timer.
			return nil, err
		}
		caller.Go(ctx, done, uri, 0, 0, block.Milliseconds())
	}
	for range large {
		if err := s.pause(time.Second); err != nil {
			return nil, err
		}
		for uri := range s.policies {
			caller.Go(ctx, done, uri, strings.Repeat("x", 60<<10))
		}
	}
	wrong := 0
	for range cap(replies) {
		if r := <-replies; r.callee != primary {
			b.logf("callee %d, error %v", r.callee, r.err)
			wrong++
		}
	}
	lost := s.sessionsLost()
	return []Row{{"callees are idle for 35 s, then compute for 20 s with a full receive window, `unresponsiveAfter: 30s`: sessions ended, and calls that they did not answer",
		"0, 0", fmt.Sprintf("%d, %d of %d", lost, wrong, cap(replies)), promise(lost+wrong == 0)}}, nil
}

// lossy counts needless take-overs on a network with packet loss. It uses several call rates, because TCP takes longest
// to recover a lost segment when no other segments follow.
func lossy(ctx context.Context, b *Bench) ([]Row, error) {
	s, err := b.service(ctx, lab.Config{Hosts: 1}, libraries("idempotent", true))
	if err != nil {
		return nil, err
	}
	defer s.close()
	s.Hosts[0].SetLine(lab.Rule{Loss: 0.02, Delay: 100 * time.Millisecond})
	if err := s.startLibraries(); err != nil {
		return nil, err
	}
	for uri, every := range map[string]time.Duration{"js.websocket": 50 * time.Millisecond, "python.websocket": 300 * time.Millisecond, "python.rawsocket": time.Second} {
		if err := s.stream(uri, every, 0); err != nil {
			return nil, err
		}
	}
	minutes := b.rounds(10)
	busy, cancel := context.WithTimeout(ctx, time.Duration(minutes)*time.Minute)
	defer cancel()
	if !b.Loaded {
		for range runtime.NumCPU() {
			go func() {
				for busy.Err() == nil {
					runtime.Gosched()
				}
			}()
		}
	}
	<-busy.Done()
	// Log which routers marked a callee as unreachable. If none did, a takeover was caused by a stalled router.
	for _, r := range s.Replicas {
		metrics, _ := s.admin(ctx, r, "/metrics")
		if !strings.Contains(metrics, "callees_unreachable_total 0\n") {
			b.logf("%s has marked a callee as unreachable", r.Name)
		}
	}
	o, taken := stop(s.streams...), len(autobahn.Calls(s.callees[len(s.callees)-1]))
	return []Row{{fmt.Sprintf("%d minutes with 2 %% loss and 100 ms delay each way and busy processors, no `failover`: calls at the standby", minutes),
		"0", fmt.Sprintf("%d; %s", taken, o), promise(taken == 0 && o.failed == 0)}}, ctx.Err()
}
