package figures

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/autobahn"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const switchoverURI = "wamp.registration.switchover"

// switchovers switches a service of two procedures among three callees. A call of either procedure must not
// begin while another callee executes one.
func switchovers(ctx context.Context, b *Bench) ([]Row, error) {
	allowed := openRealm()
	role := &allowed.Spec.Roles[0]
	role.Permissions = append(role.Permissions, v1alpha1.Permission{URI: switchoverURI, Allow: []v1alpha1.Action{v1alpha1.ActionCall}})
	s, err := b.service(ctx, lab.Config{Documents: []any{allowed}}, specs{
		"charge": {"invoke": "first", "failover": fields{}}, "refund": {"invoke": "first", "failover": fields{}},
	})
	if err != nil {
		return nil, err
	}
	defer s.close()
	for i, r := range s.Replicas {
		if _, err := s.start(s.Run, autobahn.Config{Number: i + 1, URLs: webSocket(r.Address), Python: i == 1}); err != nil {
			return nil, err
		}
	}
	for uri, work := range map[string]time.Duration{"charge": 50 * time.Millisecond, "refund": 5 * time.Millisecond} {
		for range 2 {
			if err := s.stream(uri, 10*time.Millisecond, work); err != nil {
				return nil, err
			}
		}
	}
	operator, err := s.join(0, nil)
	if err != nil {
		return nil, err
	}
	var all samples
	for i := range b.rounds(100) {
		to, began := 1+(i+1)%len(s.callees), time.Now()
		if _, err := operator.Call(ctx, switchoverURI, "refund", client.Kwargs{"to": autobahn.Instance(to)}); err != nil {
			return nil, fmt.Errorf("switchover %d: %w", i+1, err)
		}
		all = append(all, time.Since(began))
		if _, err := s.awaitAll(to, time.Now()); err != nil {
			return nil, err
		}
	}
	o := stop(s.streams...)
	overlaps := len(autobahn.Overlaps(autobahn.Calls(s.callees...)))
	return []Row{
		{fmt.Sprintf("%d switchovers of two procedures at 400 calls/s: calls that overlap at two callees, and failed", len(all)), "0, 0",
			fmt.Sprintf("%d; %s", overlaps, o), promise(overlaps == 0 && o.failed == 0)},
		{What: "... how long one takes, with calls of 50 ms", Measured: all.String()},
	}, nil
}

// sites follows the recipe for two clusters in docs/failover.md. The first site is lost with its callee, and
// then the callee comes back.
func sites(ctx context.Context, b *Bench) ([]Row, error) {
	var both [2]*service
	for i := range both {
		s, err := b.service(ctx, lab.Config{}, specs{"charge": {"invoke": "first", "idempotent": true, "failover": fields{
			"prefer": []string{autobahn.Instance(primary), autobahn.Instance(standby)}, "failbackAfter": "2s", "unresponsiveAfter": "2s", "returnWithin": "10s",
		}}})
		if err != nil {
			return nil, err
		}
		defer s.close()
		both[i] = s
	}
	east, west := both[0], both[1]
	ingress, err := west.Listen()
	if err != nil {
		return nil, err
	}
	east.Balance(ingress)
	urls := slices.Concat(webSocket(ingress.Addr().String()), webSocket(west.balancer))
	for _, number := range []int{standby, primary} { // Start the standby first, so that only failover.prefer can make the primary active.
		if _, err := west.start(west.Run, autobahn.Config{Number: number, URLs: urls}); err != nil {
			return nil, err
		}
	}
	for _, s := range both {
		if err := s.streamAll(20*time.Millisecond, 0); err != nil {
			return nil, err
		}
		if _, err := s.awaitAll(primary, time.Now()); err != nil {
			return nil, err
		}
	}
	failed := stop(east.streams...).failed
	lost := time.Now()
	if err := west.callees[1].Freeze(); err != nil {
		return nil, err
	}
	for _, r := range east.Replicas {
		if err := r.Pause(); err != nil {
			return nil, err
		}
	}
	over, err := west.awaitAll(standby, lost)
	if err != nil {
		return nil, err
	}
	if err := west.callees[1].Thaw(); err != nil {
		return nil, err
	}
	back, err := west.awaitAll(primary, time.Now())
	if err != nil {
		return nil, err
	}
	failed += stop(west.streams...).failed
	return []Row{{"two clusters, `unresponsiveAfter` and `failbackAfter` 2s: a site is lost, until the callee of the other answers", "≤ 2.5 s",
		fmt.Sprintf("%s, failback %s after its return; %d calls failed", short(over[0]), short(back[0]), failed), max(promise(failed == 0), aim(over[0] <= 2500*time.Millisecond))}}, nil
}
