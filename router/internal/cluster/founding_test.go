package cluster

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// inKube runs a scenario on a StatefulSet of three replicas. DNS caches answers for 30 seconds, unless the scenario changes that.
func inKube(t *testing.T, scenario func(k *bubbleKube)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		k := newBubbleKube(t, 1)
		k.dns, k.ttl, k.noHairpin, k.prompt = dnsCached, 30*time.Second, false, true
		k.writeConfigMap(3, "")
		scenario(k)
		k.stop()
		if len(k.failed) > 0 {
			t.Errorf("the scenario failed: %v", k)
		}
	})
}

func (k *bubbleKube) launch(numbers ...int) {
	for _, number := range numbers {
		k.create(number)
	}
}

// A cached DNS answer that is empty or lists only former pods does not delay startup.
func TestStartWithCachedDNS(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *bubbleKube) {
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
		inKube(t, func(k *bubbleKube) {
			k.launch(0, 1, 2)
			k.awaitSettled(10 * time.Second)
			k.advance(31 * time.Second)
			k.dns = mode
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
	inKube(t, func(k *bubbleKube) {
		k.launch(0, 1, 2)
		k.awaitSettled(10 * time.Second)
		k.advance(5 * time.Second)
		k.changeDNSMode()
		k.dns = dnsNew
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
	inKube(t, func(k *bubbleKube) {
		k.launch(0, 1, 2)
		k.awaitSettled(10 * time.Second)
		k.dns = dnsDown
		k.remove(false, 0)
		k.writeConfigMap(1, "")
		k.net.Lock()
		k.endpoints = []kubeChange[[]string]{{time.Now(), nil}}
		k.net.Unlock()
		k.launch(0)
		k.awaitSettled(10 * time.Second)
		k.advance(5 * time.Second)
	})
}

// A lone replica out of three stays unready and reports why, until the ConfigMap names it as the founder. Later replicas join it.
func TestFounderBegins(t *testing.T) {
	t.Parallel()
	inKube(t, func(k *bubbleKube) {
		k.dns = dnsDown
		k.launch(2)
		k.advance(2 * time.Minute)
		alone := k.pods[2]
		if why := alone.Waiting(); alone.Joined() || !strings.Contains(why, "1 of 3") || !strings.Contains(why, "DNS does not answer for "+kubeName) {
			t.Errorf("Joined = %v, Waiting = %s; want false, and a reason that names 1 of 3 replicas and the DNS failure", alone.Joined(), why)
		}
		if l := alone.Lookup(); l.Error != "DNS does not answer for "+kubeName {
			t.Errorf("Lookup = %+v, want the error that DNS does not answer", l)
		}
		k.writeConfigMap(3, alone.self.ID)
		k.awaitSettled(90 * time.Second)
		if alone.Waiting() != "" {
			t.Errorf("Waiting of a serving replica = %s, want none", alone.Waiting())
		}
		k.launch(0)
		k.awaitSettled(5 * time.Second)
	})
}
