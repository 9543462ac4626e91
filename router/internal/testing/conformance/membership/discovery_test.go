package membership_test

import (
	"strings"
	"testing"
	"time"
)

// inKube runs a scenario on a StatefulSet of three replicas. DNS caches answers for 30 seconds, unless the scenario changes that.
func inKube(t *testing.T, scenario func(k *statefulSet)) {
	t.Helper()
	k := runStatefulSet(t, 1, func(k *statefulSet) {
		k.dns = dnsCached
		k.ttl = 30 * time.Second
		k.noHairpin = false
		k.prompt = true
		k.writeConfigMap(3, "")
		scenario(k)
	})
	if len(k.failed) > 0 {
		t.Errorf("the scenario failed: %v", k)
	}
}

func (k *statefulSet) setDNSMode(mode dnsMode) {
	k.Net.Lock()
	defer k.Net.Unlock()
	k.dns = mode
}

func (k *statefulSet) launch(numbers ...int) {
	for _, number := range numbers {
		k.create(number)
	}
}

// A cached DNS answer that is empty or lists only former pods does not delay startup.
func TestStartWithCachedDNS(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *statefulSet) {
		for range 2 {
			k.launch(0, 1, 2)
			if took := k.awaitSettled(10 * time.Second); took > 5*time.Second {
				t.Errorf("all replicas were ready after %v, want at most 5s", took)
			}
			k.advance(time.Second)
			k.remove(false, 0, 1, 2)
			k.advance(time.Second)
		}
	})
}

// A replaced replica is ready as soon as it has the registration lists, even if DNS returns its old address or does not answer.
func TestReplacedIsReadyAtOnce(t *testing.T) {
	t.Parallel()
	for _, mode := range []dnsMode{dnsFresh, dnsCached, dnsDown, dnsEmpty} {
		inKube(t, func(k *statefulSet) {
			k.launch(0, 1, 2)
			k.awaitSettled(10 * time.Second)
			k.advance(31 * time.Second)
			k.setDNSMode(mode)
			k.remove(true, 1)
			k.advance(2 * time.Second)
			k.launch(1)
			if took := k.awaitSettled(10 * time.Second); took > time.Second {
				t.Errorf("DNS mode %d: the replica was ready after %v, want at most 1s", mode, took)
			}
		})
	}
}

// When a majority is replaced at once, the new replicas join the remaining one instead of forming a second cluster,
// even if DNS lists only new pods.
func TestMinorityThatServesIsFound(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *statefulSet) {
		k.launch(0, 1, 2)
		k.awaitSettled(10 * time.Second)
		k.advance(5 * time.Second)
		k.changeDNSMode()
		k.setDNSMode(dnsNew)
		k.remove(false, 0, 1)
		k.advance(time.Second)
		k.launch(0, 1)
		k.awaitSettled(10 * time.Second)
		k.advance(20 * time.Second)
	})
}

// A replica whose outdated ConfigMap says that it is the only one finds the others before it serves, even if DNS is down and
// the Service does not lead to them yet.
func TestOutdatedReplicaCountFoundsNoSecondCluster(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *statefulSet) {
		k.launch(0, 1, 2)
		k.awaitSettled(10 * time.Second)
		k.setDNSMode(dnsDown)
		k.remove(false, 0)
		k.writeConfigMap(1, "")
		k.Net.Lock()
		k.endpoints = []kubeChange[[]string]{{time.Now(), nil}}
		k.Net.Unlock()
		k.launch(0)
		k.awaitSettled(10 * time.Second)
		k.advance(5 * time.Second)
	})
}

// A lone replica out of three stays unready and reports why, until the ConfigMap names it as the founder. Later replicas join it.
func TestFounderBegins(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *statefulSet) {
		k.setDNSMode(dnsDown)
		k.launch(2)
		k.advance(2 * time.Minute)
		alone := k.Router(2).State()
		noDNS := "DNS does not answer for " + kubeName
		if alone.Ready || !strings.Contains(alone.Waiting, "1 of 3") || !strings.Contains(alone.Waiting, noDNS) {
			t.Errorf("Ready = %v, Waiting = %s; want false, and a reason that names 1 of 3 replicas and the DNS failure", alone.Ready, alone.Waiting)
		}
		if alone.Lookup == nil || alone.Lookup.Error != noDNS {
			t.Errorf("Lookup = %+v, want the error that DNS does not answer", alone.Lookup)
		}
		k.writeConfigMap(3, alone.Member)
		k.awaitSettled(90 * time.Second)
		if why := k.Router(2).State().Waiting; why != "" {
			t.Errorf("Waiting of a serving replica = %s, want none", why)
		}
		k.launch(0)
		k.awaitSettled(5 * time.Second)
	})
}
