package figures

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/autobahn"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// fields is a JSON object in a manifest.
type fields = map[string]any

// specs maps URIs to the specs of their WampProcedures.
type specs map[string]fields

// service is a cluster whose procedures are served by callees of Autobahn.
type service struct {
	*cluster
	bench    *Bench
	policies map[string]string
	// balancer is the address of a load balancer in front of the ready replicas.
	balancer string
	callees  []*autobahn.Callee
	streams  []*stream
}

// service starts three replicas. Without documents in cfg they serve openRealm.
func (b *Bench) service(ctx context.Context, cfg lab.Config, procedures specs) (*service, error) {
	s := &service{bench: b, policies: map[string]string{}}
	if cfg.Replicas = 3; cfg.Documents == nil {
		cfg.Documents = []any{openRealm()}
	}
	for uri, spec := range procedures {
		s.policies[uri] = fmt.Sprint(spec["invoke"])
		spec["clusterRef"], spec["realm"], spec["uri"] = fields{"name": "figures"}, realm, uri
		cfg.Documents = append(cfg.Documents, fields{
			"apiVersion": v1alpha1.GroupVersion.String(), "kind": "WampProcedure", "metadata": fields{"name": uri}, "spec": spec,
		})
	}
	var err error
	if s.cluster, err = started(b.prepareLab(ctx, cfg)); err != nil {
		return nil, err
	}
	ln, err := s.Listen()
	if err != nil {
		s.close()
		return nil, err
	}
	s.Balance(ln)
	s.balancer = ln.Addr().String()
	return s, nil
}

func (s *service) close() {
	for _, c := range s.callees {
		c.Kill()
	}
	for _, one := range s.streams {
		one.cancel()
		one.caller.Close()
	}
	s.cluster.close()
}

func webSocket(address string) []string { return []string{"ws://" + address + "/ws"} }

// start starts a callee. Unless cfg specifies otherwise, the callee connects through the load balancer and registers
// all procedures.
func (s *service) start(run func(*exec.Cmd) error, cfg autobahn.Config) (*autobahn.Callee, error) {
	if cfg.Realm = realm; cfg.Procedures == nil {
		cfg.Procedures = s.policies
	}
	if cfg.URLs == nil {
		cfg.URLs = webSocket(s.balancer)
	}
	c, err := autobahn.Start(s.ctx, s.bench.Repo, run, cfg)
	if err == nil {
		s.callees = append(s.callees, c)
	}
	return c, err
}

// streamKeys is the number of routing keys that the calls of a stream cycle through.
const streamKeys = 50

// stream calls a procedure at a fixed rate, whether or not earlier calls were answered.
type stream struct {
	service *service
	uri     string
	caller  *client.Client
	cancel  context.CancelFunc
	open    sync.WaitGroup

	mu      sync.Mutex
	replies []keyedReply // in the order of their arrival
}

type keyedReply struct {
	reply
	key  int
	sent time.Time
}

// stream starts calling a procedure through the load balancer at a fixed interval. work is how long the callee takes
// for each call.
func (s *service) stream(uri string, every, work time.Duration) error {
	caller, err := client.Dial(s.ctx, client.Config{Addresses: webSocket(s.balancer), Realm: realm, NetDial: s.Dial})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(s.ctx)
	t := &stream{service: s, uri: uri, caller: caller, cancel: cancel}
	s.streams = append(s.streams, t)
	t.open.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for n := 0; ctx.Err() == nil; n++ {
			t.open.Go(func() { t.call(n%streamKeys, work) })
			<-tick.C
		}
	})
	return nil
}

// streamAll starts a stream for each procedure.
func (s *service) streamAll(every, work time.Duration) error {
	for uri := range s.policies {
		if err := s.stream(uri, every, work); err != nil {
			return err
		}
	}
	return nil
}

func (t *stream) call(key int, work time.Duration) {
	ctx, cancel := context.WithTimeout(t.service.ctx, time.Minute)
	defer cancel()
	r := keyedReply{key: key, sent: time.Now(),
		reply: replied(t.caller.Call(ctx, t.uri, key, work.Milliseconds()))}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.replies = append(t.replies, r)
}

// await waits until the given callee answers a call that was sent after the time since. It returns the delay from since
// to that answer.
func (t *stream) await(callee int, since time.Time) (time.Duration, error) {
	for time.Since(since) < time.Minute {
		t.mu.Lock()
		replies := t.replies
		t.mu.Unlock()
		if i := slices.IndexFunc(replies, func(r keyedReply) bool { return r.callee == callee && r.sent.After(since) }); i >= 0 {
			return replies[i].at.Sub(since), nil
		}
		if err := t.service.pause(20 * time.Millisecond); err != nil {
			return 0, err
		}
	}
	return 0, fmt.Errorf("callee %d has answered no call of %s within a minute", callee, t.uri)
}

// awaitAll calls await for each stream, and returns the delays.
func (s *service) awaitAll(callee int, since time.Time) (all samples, err error) {
	for _, t := range s.streams {
		took, err := t.await(callee, since)
		if err != nil {
			return nil, err
		}
		all = append(all, took)
	}
	return all, nil
}

// outcome summarizes the calls of one or more streams.
type outcome struct {
	calls, failed int64
	// moved counts the calls that were answered by a different callee than the first call with the same key.
	moved   int64
	longest time.Duration
}

// stop ends the streams and waits for their open calls.
func stop(streams ...*stream) (o outcome) {
	for _, t := range streams {
		t.cancel()
	}
	for _, t := range streams {
		t.open.Wait()
		home := map[int]int{}
		for _, r := range t.replies {
			o.calls++
			o.longest = max(o.longest, r.at.Sub(r.sent))
			switch {
			case r.err != nil:
				if o.failed++; o.failed <= 5 {
					t.service.bench.logf("%s %s: %v", r.at.Format(time.StampMilli), t.uri, r.err)
				}
			case home[r.key] == 0:
				home[r.key] = r.callee
			case home[r.key] != r.callee:
				o.moved++
			}
		}
	}
	return o
}

func (o outcome) String() string {
	return fmt.Sprintf("%s of %s calls failed, the longest took %s", grouped(o.failed), grouped(o.calls), short(o.longest))
}
