package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

const (
	kubeService = "10.96.0.7:7946" // the ClusterIP of the Service over all pods
	kubeName    = "demo-headless"
)

// dnsMode is how the DNS of a Kubernetes cluster answers.
type dnsMode int

const (
	dnsFresh  dnsMode = iota // returns the current addresses
	dnsCached                // returns a cached answer, even an empty one, until it expires
	dnsPartly                // returns a random subset of the addresses
	dnsNew                   // returns only the pods that were created since the last change
	dnsEmpty                 // fails with "no such host"
	dnsDown                  // lets each lookup time out
	dnsModes
)

// bubbleKube simulates a StatefulSet of complete nodes and the ways in which they discover each other: DNS, a Service for all pods
// through kube-proxy, and a ConfigMap volume. Each of these sources lags behind.
type bubbleKube struct {
	t     *testing.T
	seed  uint64
	rng   *rand.Rand
	net   *memnet.Net
	start time.Time

	pods map[int]*bubblePod
	next int // counter for pod addresses

	dns       dnsMode
	ttl       time.Duration
	old       []string // addresses of the pods before the last change
	cached    []string
	cachedAt  time.Time
	endpoints []kubeChange[[]string]         // history of the published addresses
	lag       map[*memnet.Host]time.Duration // lag of kube-proxy on each pod's node
	noHairpin bool                           // if true, a pod cannot reach itself through the Service
	prompt    bool                           // if true, new pods always get the current ConfigMap
	config    []kubeChange[founding.Peers]
	failed    []string
}

// kubeChange is a value and the time at which it took effect.
type kubeChange[T any] struct {
	at    time.Time
	value T
}

// valueAt returns the value in effect at a time. For a time before all changes, it returns the first value.
func valueAt[T any](changes []kubeChange[T], at time.Time) (value T) {
	for i, c := range changes {
		if i == 0 || !c.at.After(at) {
			value = c.value
		}
	}
	return value
}

type bubblePod struct {
	*Node
	number int
	ip     string
	host   *memnet.Host
	began  time.Time
	ready  bool
}

func newBubbleKube(t *testing.T, seed uint64) *bubbleKube {
	k := &bubbleKube{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 0x5e7)), net: memnet.New(seed), start: time.Now(),
		pods: map[int]*bubblePod{}, lag: map[*memnet.Host]time.Duration{},
	}
	k.changeDNSMode()
	k.ttl = []time.Duration{5 * time.Second, 30 * time.Second}[k.rng.IntN(2)]
	k.noHairpin = k.rng.IntN(4) == 0
	k.endpoints = []kubeChange[[]string]{{time.Now(), nil}}
	k.net.Balance = k.balance
	return k
}

// changeDNSMode picks a new DNS mode at random, and records the current pod addresses as old.
func (k *bubbleKube) changeDNSMode() {
	k.net.Lock()
	defer k.net.Unlock()
	k.old = nil
	for _, p := range k.pods {
		k.old = append(k.old, p.ip)
	}
	k.dns = dnsMode(k.rng.IntN(int(dnsModes)))
}

func (k *bubbleKube) within(most time.Duration) time.Duration {
	if most <= 0 {
		return 0
	}
	return time.Duration(k.rng.Int64N(int64(most)))
}

func (k *bubbleKube) logf(format string, args ...any) {
	if testing.Verbose() {
		k.t.Logf("%7.2fs "+format, append([]any{time.Since(k.start).Seconds()}, args...)...)
	}
}

// publish adds the current pod addresses to the endpoints, with a delay of up to a second.
func (k *bubbleKube) publish() {
	var ips []string
	for _, p := range k.pods {
		ips = append(ips, p.ip)
	}
	slices.Sort(ips)
	k.net.Lock()
	defer k.net.Unlock()
	k.endpoints = append(k.endpoints, kubeChange[[]string]{time.Now().Add(k.within(time.Second)), ips})
}

// balance simulates kube-proxy. It picks a random known endpoint of the Service, and refuses the connection if there is none.
func (k *bubbleKube) balance(from *memnet.Host, address string) (string, error) {
	if address != kubeService {
		return address, nil
	}
	ips := valueAt(k.endpoints, time.Now().Add(-k.lag[from]))
	if len(ips) == 0 {
		return "", syscall.ECONNREFUSED
	}
	ip := ips[k.net.IntN(len(ips))]
	if ip == from.IP() && k.noHairpin {
		return "10.255.255.255:1", nil // No host of the in-memory network has this address, so the dial fails.
	}
	return net.JoinHostPort(ip, fmt.Sprint(memnet.GossipPort)), nil
}

// kubeHost is the network of a pod, with simulated DNS.
type kubeHost struct {
	*memnet.Host
	kube *bubbleKube
}

func (h kubeHost) Resolve(ctx context.Context, name string) ([]string, error) {
	k := h.kube
	k.net.Lock()
	ips, mode := slices.Clone(valueAt(k.endpoints, time.Now())), k.dns
	switch mode {
	case dnsCached:
		if time.Since(k.cachedAt) > k.ttl {
			k.cached, k.cachedAt = ips, time.Now()
		}
		ips = slices.Clone(k.cached)
	case dnsPartly:
		ips = slices.DeleteFunc(ips, func(string) bool { return k.net.Chance(0.5) })
	case dnsNew:
		ips = slices.DeleteFunc(ips, func(ip string) bool { return slices.Contains(k.old, ip) })
	case dnsEmpty:
		ips = nil
	}
	k.net.Unlock()
	if mode == dnsDown {
		<-ctx.Done()
		return nil, &net.DNSError{Err: "i/o timeout", Name: name, IsTimeout: true}
	}
	if len(ips) == 0 {
		return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return ips, nil
}

// writeConfigMap writes the replica count and the founder to the simulated ConfigMap.
func (k *bubbleKube) writeConfigMap(replicas int, founder member.ID) {
	k.logf("the ConfigMap says %d replicas, founder %q", replicas, founder)
	k.config = append(k.config, kubeChange[founding.Peers]{time.Now(), founding.Peers{
		Replicas: replicas, NamePrefix: "demo-", Join: []string{kubeService}, Founder: founder}})
}

// create starts a pod. The pod may get a ConfigMap that is up to a minute out of date.
func (k *bubbleKube) create(number int) {
	k.next++
	ip := fmt.Sprintf("10.1.%d.%d", k.next/250, 1+k.next%250)
	host := k.net.Host(ip)
	k.net.Lock()
	k.lag[host] = k.within(4 * time.Second)
	k.net.Unlock()
	old := time.Duration(0)
	if k.rng.IntN(4) == 0 && !k.prompt {
		old = k.within(time.Minute)
	}
	peers := valueAt(k.config, time.Now().Add(-old))
	replica := fmt.Sprintf("demo-%d", number)
	logger := slog.New(slog.DiscardHandler)
	if testing.Verbose() {
		logger = testLogger().With("on", replica)
	}
	n, err := Start(Config{
		Cluster: "bubble", Replica: replica, Logger: logger, Host: silentHost{}, Fabric: kubeHost{host, k},
		Network: &Network{Gossip: "0.0.0.0:7946", Links: "0.0.0.0:7947", Advertise: ip, Join: []string{kubeName}, Peers: peers},
	})
	if err != nil {
		k.t.Fatal(err)
	}
	k.logf("%s starts at %s and reads %d replicas", replica, ip, peers.Replicas)
	k.pods[number] = &bubblePod{Node: n, number: number, ip: ip, host: host, began: time.Now().Add(-old)}
	k.publish()
}

// remove ends pods. If gently is true, each pod drains first.
func (k *bubbleKube) remove(gently bool, numbers ...int) {
	for _, number := range numbers {
		p := k.pods[number]
		if p == nil {
			continue
		}
		k.logf("demo-%d ends (gently %v)", number, gently)
		delete(k.pods, number)
		if gently {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			_ = p.Drain(ctx)
			cancel()
			_ = p.Close()
			p.host.Kill(false)
		} else {
			p.host.Kill(true)
			p.shutdown()
		}
	}
	k.publish()
}

// advance advances the time by d. Meanwhile it calls judge repeatedly, and refreshes the ConfigMap volumes of the pods.
func (k *bubbleKube) advance(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		k.judge()
		for _, p := range k.pods {
			if time.Since(p.began) > time.Minute {
				p.began = time.Now()
				p.SetPeers(valueAt(k.config, time.Now()))
			}
		}
	}
}

// judge records a failure if a ready replica does not list another ready replica as a member.
func (k *bubbleKube) judge() {
	var ready []*bubblePod
	for _, p := range k.pods {
		joined := p.Joined()
		if joined != p.ready {
			p.ready = joined
			k.logf("demo-%d ready %v, sees %v", p.number, joined, p.Members())
		}
		if joined {
			ready = append(ready, p)
		}
	}
	for _, a := range ready {
		for _, b := range ready {
			if seen := a.Members(); !slices.Contains(seen, fmt.Sprintf("demo-%d", b.number)) && len(k.failed) < 5 {
				k.failed = append(k.failed, fmt.Sprintf("%.2fs: demo-%d and demo-%d are ready in separate dealers: the first has the members %v, the second %v",
					time.Since(k.start).Seconds(), a.number, b.number, seen, b.Members()))
			}
		}
	}
}

// awaitSettled waits until every pod is ready.
func (k *bubbleKube) awaitSettled(most time.Duration) time.Duration {
	began := time.Now()
	for {
		waiting := ""
		for _, p := range k.pods {
			if !p.Joined() {
				waiting = fmt.Sprintf("demo-%d is not ready: %s", p.number, p.Waiting())
			}
		}
		if waiting == "" {
			k.logf("all are ready after %v", time.Since(began))
			return time.Since(began)
		}
		if time.Since(began) > most {
			k.failed = append(k.failed, fmt.Sprintf("%.2fs: timed out after %v: %s", time.Since(k.start).Seconds(), most, waiting))
			return most
		}
		k.advance(50 * time.Millisecond)
	}
}

func (k *bubbleKube) stop() {
	for _, p := range k.pods {
		p.shutdown()
	}
	time.Sleep(time.Minute)
}

func (k *bubbleKube) String() string {
	mode := [...]string{"fresh", "cached for " + k.ttl.String(), "partial", "of new pods", "empty", "down"}[k.dns]
	return fmt.Sprintf("seed %d, DNS %s, hairpin %v:\n%s", k.seed, mode, !k.noHairpin, strings.Join(k.failed, "\n"))
}
