package membership_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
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

// statefulSet simulates a StatefulSet of routers and the ways in which they discover each other: DNS, a Service for all pods
// through kube-proxy, and a ConfigMap volume. Each of these sources lags behind.
type statefulSet struct {
	*routertest.Cluster
	t     *testing.T
	seed  uint64
	rng   *rand.Rand
	start time.Time

	pods map[int]*pod
	next int // counter for pod addresses

	dns       dnsMode
	ttl       time.Duration
	old       []string // addresses of the pods before the last change
	cached    []string
	cachedAt  time.Time
	endpoints []kubeChange[[]string]   // history of the published addresses
	lag       map[string]time.Duration // lag of kube-proxy on each pod's node, by the pod's address
	noHairpin bool                     // if true, a pod cannot reach itself through the Service
	prompt    bool                     // if true, new pods always get the current ConfigMap
	config    []kubeChange[*v1alpha1.RouterPeers]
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

type pod struct {
	ip string
	// configAt is the time of the ConfigMap that the pod's volume holds.
	configAt time.Time
	ready    bool
}

// runStatefulSet runs a scenario on a StatefulSet of up to five routers, none of which runs at first. Its routers are ready even
// without a majority, so that only their search for each other prevents two dealers.
func runStatefulSet(t *testing.T, seed uint64, scenario func(k *statefulSet)) (k *statefulSet) {
	config := routertest.Config{
		Replicas: 5, Unstarted: 5, Documents: routertest.OpenRealm + routertest.AllSides, Seed: seed,
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Cluster.Join = []string{kubeName} },
	}
	routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
		k = &statefulSet{
			Cluster: c, t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 0x5e7)), start: time.Now(),
			pods: map[int]*pod{}, lag: map[string]time.Duration{},
		}
		k.changeDNSMode()
		k.ttl = []time.Duration{5 * time.Second, 30 * time.Second}[k.rng.IntN(2)]
		k.noHairpin = k.rng.IntN(4) == 0
		k.endpoints = []kubeChange[[]string]{{time.Now(), nil}}
		k.Net.Balance = k.balance
		scenario(k)
	})
	return k
}

// changeDNSMode picks a new DNS mode at random, and records the current pod addresses as old.
func (k *statefulSet) changeDNSMode() {
	k.Net.Lock()
	defer k.Net.Unlock()
	k.old = nil
	for _, p := range k.pods {
		k.old = append(k.old, p.ip)
	}
	k.dns = dnsMode(k.rng.IntN(int(dnsModes)))
}

func (k *statefulSet) within(most time.Duration) time.Duration {
	if most <= 0 {
		return 0
	}
	return time.Duration(k.rng.Int64N(int64(most)))
}

func (k *statefulSet) logf(format string, args ...any) {
	if testing.Verbose() {
		k.t.Logf("%7.2fs "+format, append([]any{time.Since(k.start).Seconds()}, args...)...)
	}
}

// publish adds the current pod addresses to the endpoints, with a delay of up to a second.
func (k *statefulSet) publish() {
	var ips []string
	for _, p := range k.pods {
		ips = append(ips, p.ip)
	}
	slices.Sort(ips)
	k.Net.Lock()
	defer k.Net.Unlock()
	k.endpoints = append(k.endpoints, kubeChange[[]string]{time.Now().Add(k.within(time.Second)), ips})
}

// balance simulates kube-proxy. It picks a random known endpoint of the Service, and refuses the connection if there is none.
func (k *statefulSet) balance(from *memnet.Host, address string) (string, error) {
	if address != kubeService {
		return address, nil
	}
	ips := valueAt(k.endpoints, time.Now().Add(-k.lag[from.IP()]))
	if len(ips) == 0 {
		return "", syscall.ECONNREFUSED
	}
	ip := ips[k.Net.IntN(len(ips))]
	if ip == from.IP() && k.noHairpin {
		return "10.255.255.255:1", nil // No host of the in-memory network has this address, so the dial fails.
	}
	return net.JoinHostPort(ip, fmt.Sprint(memnet.GossipPort)), nil
}

// resolve simulates DNS.
func (k *statefulSet) resolve(ctx context.Context, name string) ([]string, error) {
	k.Net.Lock()
	ips, mode := slices.Clone(valueAt(k.endpoints, time.Now())), k.dns
	switch mode {
	case dnsCached:
		if time.Since(k.cachedAt) > k.ttl {
			k.cached, k.cachedAt = ips, time.Now()
		}
		ips = slices.Clone(k.cached)
	case dnsPartly:
		ips = slices.DeleteFunc(ips, func(string) bool { return k.Net.Chance(0.5) })
	case dnsNew:
		ips = slices.DeleteFunc(ips, func(ip string) bool { return slices.Contains(k.old, ip) })
	case dnsEmpty:
		ips = nil
	}
	k.Net.Unlock()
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
func (k *statefulSet) writeConfigMap(replicas int, founder string) {
	k.logf("the ConfigMap says %d replicas, founder %q", replicas, founder)
	k.config = append(k.config, kubeChange[*v1alpha1.RouterPeers]{time.Now(), &v1alpha1.RouterPeers{
		Replicas: int32(replicas), NamePrefix: "r", Join: []string{kubeService}, Founder: founder}})
}

// create starts a pod. The pod may get a ConfigMap that is up to a minute out of date.
func (k *statefulSet) create(number int) {
	k.next++
	ip := fmt.Sprintf("10.1.%d.%d", k.next/250, 1+k.next%250)
	k.Net.Lock()
	k.lag[ip] = k.within(4 * time.Second)
	k.Net.Unlock()
	old := time.Duration(0)
	if k.rng.IntN(4) == 0 && !k.prompt {
		old = k.within(time.Minute)
	}
	peers := valueAt(k.config, time.Now().Add(-old))
	k.Launch(number, routertest.Pod{IP: ip, Peers: peers, Resolve: k.resolve})
	k.logf("r%d starts at %s and reads %d replicas", number, ip, peers.Replicas)
	k.pods[number] = &pod{ip: ip, configAt: time.Now().Add(-old)}
	k.publish()
}

// remove ends pods. If gently is true, each pod drains first.
func (k *statefulSet) remove(gently bool, numbers ...int) {
	for _, number := range numbers {
		if k.pods[number] == nil {
			continue
		}
		k.logf("r%d ends (gently %v)", number, gently)
		delete(k.pods, number)
		if gently {
			<-k.Drain(number)
		} else {
			k.PowerOff(number)
		}
	}
	k.publish()
}

// advance advances the time by d. Meanwhile it calls judge repeatedly, and refreshes the ConfigMap volumes of the pods.
func (k *statefulSet) advance(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		k.judge()
		for number, p := range k.pods {
			if time.Since(p.configAt) > time.Minute {
				p.configAt = time.Now()
				k.SetPeers(number, valueAt(k.config, time.Now()))
			}
		}
	}
}

// judge records a failure if a ready replica does not list another ready replica as a member.
func (k *statefulSet) judge() {
	synctest.Wait() // Let the routers come to rest, so that their states are those of one moment.
	var ready []v1alpha1.RouterReplicaState
	for number, p := range k.pods {
		state := k.Router(number).State()
		if state.Ready != p.ready {
			p.ready = state.Ready
			k.logf("%s ready %v, sees %v", state.Replica, state.Ready, state.Members)
		}
		if state.Ready {
			ready = append(ready, state)
		}
	}
	for _, a := range ready {
		for _, b := range ready {
			if !slices.Contains(a.Members, b.Replica) && len(k.failed) < 5 {
				k.failed = append(k.failed, fmt.Sprintf("%.2fs: %s and %s are ready in separate dealers: the first has the members %v, the second %v",
					time.Since(k.start).Seconds(), a.Replica, b.Replica, a.Members, b.Members))
			}
		}
	}
}

// awaitSettled waits until every pod is ready.
func (k *statefulSet) awaitSettled(most time.Duration) time.Duration {
	began := time.Now()
	for {
		waiting := ""
		for number := range k.pods {
			if missing := k.Router(number).Missing(); len(missing) > 0 {
				waiting = fmt.Sprintf("r%d is not ready: %s", number, missing)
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

func (k *statefulSet) String() string {
	mode := [...]string{"fresh", "cached for " + k.ttl.String(), "partial", "of new pods", "empty", "down"}[k.dns]
	return fmt.Sprintf("seed %d, DNS %s, hairpin %v:\n%s", k.seed, mode, !k.noHairpin, strings.Join(k.failed, "\n"))
}
