package envtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// testLastFaults applies one action to each of a few WampClusters, and injects API faults until the operator has finished
// reacting. No later change can repair a step that the operator abandoned. A restarted operator, whose reads also meet faults,
// must then find nothing to change.
func testLastFaults(t *testing.T, seed uint64) {
	other := newNamespace(t, map[string]string{"team": "a"})
	fx, f := newFixtureWithoutOperator(t), newFaults(seed)
	fx.transport, fx.resync, fx.retry = f.wrap, 10*time.Minute, 50*time.Millisecond
	l := &actionRunner{fixture: fx, Rand: rand.New(rand.NewPCG(seed, 2)), other: other, begin: time.Now(), secrets: map[string]string{}}
	t.Cleanup(func() {
		t.Logf("seed %d: %s", seed, f)
		if t.Failed() || testing.Verbose() {
			t.Logf("what was done:\n%s", strings.Join(l.did, "\n"))
		}
	})
	fx.startOperator(other)
	k := &fakeKubernetes{fixture: fx, uris: actionURIs, slow: true}
	k.start()
	l.createClusters()
	f.awaitIdle(fx, 1500*time.Millisecond)

	actions := l.actions()
	l.Shuffle(len(actions), func(i, j int) { actions[i], actions[j] = actions[j], actions[i] })
	var want map[string]string
	rounds := testrun.ByLevel(1, 1, 7) // seven rounds cover all actions
	for round := 1; len(actions) > 0 && round <= rounds; round++ {
		patience := 1300 * time.Millisecond
		f.narrow.Store(uint64(2 * round))
		f.on.Store(true)
		for _, x := range l.Perm(len(lastClusters))[:min(len(lastClusters), len(actions))] {
			a := actions[0]
			actions = actions[1:]
			if a.slow {
				patience = 2600 * time.Millisecond // an eviction that meets an injected budget error is retried after 2 s
			}
			if a.lag {
				f.lag.Store(400)
			}
			l.note("round %d: %s: %s", round, lastClusters[x], a.name)
			a.do(lastClusters[x])
		}
		f.awaitIdle(fx, patience)
		l.note("calm")
		f.on.Store(false)
		f.lag.Store(0)
		f.awaitIdle(fx, 200*time.Millisecond)
		got := fx.operatorOutput(other)
		l.expectSecretsUnchanged()

		f.narrow.Store(uint64(2*round + 1))
		f.on.Store(true)
		fx.stop()
		fx.startOperator(other)
		l.note("begun anew")
		f.awaitIdle(fx, time.Second)
		l.note("calm")
		f.on.Store(false)
		f.awaitIdle(fx, 200*time.Millisecond)
		want = fx.operatorOutput(other)
		l.expectSecretsUnchanged()
		if !compare(t, fmt.Sprintf("after faults in round %d", round), got, "when the operator has begun anew", want) {
			return
		}
	}
	got := want
	fx.stop()
	k.stop()
	fx.removeOperatorOutput(other)
	fx.startOperator(other)
	k.start()
	f.awaitIdle(fx, 1500*time.Millisecond)
	compareWithRebuilt(t, got, fx.operatorOutput(other))
	l.note("compared")
}

var (
	earlierImages  = regexp.MustCompile(`("served":\[)("[^"]*",)+`)
	serialLine     = regexp.MustCompile(`(?m)^ *# serial of replicas: \d+\n`)
	snapshotHashes = regexp.MustCompile(`(snapshotHash|` + resource.AnnotationSnapshot + `): .*`)
)

// compareWithRebuilt compares the operator's output after faults with what it has rebuilt from nothing. It ignores what only a
// WampCluster's history explains: the images that have served earlier, and the count of changes in size. The hashes of a
// snapshot depend on that count, so they are compared only if the counts are equal.
func compareWithRebuilt(t *testing.T, got, rebuilt map[string]string) {
	haveSameSerials := maps.EqualFunc(got, rebuilt, func(a, b string) bool { return serialLine.FindString(a) == serialLine.FindString(b) })
	withoutHistory := func(output map[string]string) map[string]string {
		out := map[string]string{}
		for name, text := range output {
			out[name] = earlierImages.ReplaceAllString(text, "$1")
			if !haveSameSerials {
				out[name] = snapshotHashes.ReplaceAllString(serialLine.ReplaceAllString(out[name], ""), "$1: HASH")
			}
		}
		return out
	}
	compare(t, "after faults", withoutHistory(got), "without faults", withoutHistory(rebuilt))
}

// compare fails the test for each object that differs between got and want, and reports whether all are equal.
func compare(t testing.TB, when string, got map[string]string, otherwise string, want map[string]string) bool {
	same := true
	for _, name := range slices.Sorted(maps.Keys(maps.Collect(both(got, want)))) {
		if got[name] != want[name] {
			same = false
			t.Errorf("%s %s:\n%s\n%s:\n%s", name, when, indent(got[name]), otherwise, indent(want[name]))
		}
	}
	return same
}

// actionRunner is a fixture that applies the actions of testLastFaults to its WampClusters.
type actionRunner struct {
	*fixture
	*rand.Rand
	other string
	begin time.Time
	did   []string
	// secrets holds the values that the operator generates only once, by the UID of their Secret.
	secrets map[string]string
}

func (l *actionRunner) note(format string, args ...any) {
	l.did = append(l.did, fmt.Sprintf("%6.2f ", time.Since(l.begin).Seconds())+fmt.Sprintf(format, args...))
}

// expectSecretsUnchanged checks that the admin token and the salt never change. An operator that cannot read them must not generate new
// ones, because the running routers use the old ones.
func (l *actionRunner) expectSecretsUnchanged() {
	l.t.Helper()
	for _, cluster := range lastClusters {
		for name, part := range map[string]func(*corev1.Secret) string{
			resource.AdminSecretName(cluster): func(s *corev1.Secret) string { return string(s.Data[resource.AdminToken]) },
			resource.CredentialsName(cluster): func(s *corev1.Secret) string { return snapshot.SaltOf(s.Data[resource.CredentialsFile]) },
		} {
			secret := &corev1.Secret{}
			l.Expect(admin.Get(l.ctx, l.key(name), secret)).To(Succeed())
			value, uid := part(secret), string(secret.UID)
			if before, known := l.secrets[uid]; known && before != value {
				l.t.Errorf("the generated value in Secret %s has changed, want it unchanged", name)
			}
			l.secrets[uid] = value
		}
	}
}
