package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

func testKey(name string) []byte { return fmt.Appendf(nil, "%-32s", name) }

func newTestKey() []byte { return testKey("new") }

func fingerprints(names ...string) (out []string) {
	for _, name := range names {
		out = append(out, v1alpha1.KeyFingerprints([][]byte{testKey(name)})...)
	}
	return out
}

func testKeys(names ...string) (out [][]byte) {
	for _, name := range names {
		out = append(out, testKey(name))
	}
	return out
}

// nextKeys takes each step of a key rotation only when the routers are ready for it, and otherwise says what it waits for.
func TestNextKeys(t *testing.T) {
	router := func(keys ...string) keyReport {
		return keyReport{name: "demo-0", stateKnown: true, keys: fingerprints(keys...)}
	}
	rotating := func(keys ...string) keyState {
		return keyState{keys: testKeys(keys...), request: "2", next: fingerprints("new")[0], completedRequest: "1"}
	}
	settled := keyState{keys: testKeys("old"), completedRequest: "1"}
	finished := keyState{keys: testKeys("new"), completedRequest: "2"}
	for name, c := range map[string]struct {
		have    keyState
		request string
		routers []keyReport
		want    keyState
		waits   string
	}{
		"no rotation is requested":                  {settled, "", []keyReport{router("old")}, settled, ""},
		"the requested rotation is complete":        {settled, "1", []keyReport{router("old")}, settled, ""},
		"a request adds a new key":                  {settled, "2", []keyReport{router("old")}, rotating("old", "new"), ""},
		"a request waits for an unreachable router": {settled, "2", []keyReport{{name: "demo-1"}}, settled, "demo-1 (the operator cannot read its state)"},
		"a request waits for a router without keys": {settled, "2", []keyReport{{name: "demo-1", stateKnown: true}}, settled, "use a router image of the operator's version"},
		"one router lacks the new key":              {rotating("old", "new"), "2", []keyReport{router("old", "new"), router("old")}, rotating("old", "new"), "waits for routers to accept the new key: demo-0."},
		"all routers accept both keys":              {rotating("old", "new"), "2", []keyReport{router("old", "new")}, rotating("new", "old"), ""},
		"a router refuses the key file": {rotating("old", "new"), "2", []keyReport{{name: "demo-2", stateKnown: true, keys: fingerprints("old"), loadError: "line 2: no base64."}},
			rotating("old", "new"), "demo-2 (line 2: no base64)"},
		"a router still uses the old key":           {rotating("new", "old"), "2", []keyReport{router("old", "new")}, rotating("new", "old"), "to use the new key: demo-0."},
		"all routers use the new key":               {rotating("new", "old"), "2", []keyReport{router("new", "old")}, rotating("new"), ""},
		"a router still accepts the old key":        {rotating("new"), "2", []keyReport{router("new", "old")}, rotating("new"), "to drop the old key: demo-0."},
		"all routers have only the new key":         {rotating("new"), "2", []keyReport{router("new")}, finished, ""},
		"no router runs":                            {rotating("new", "old"), "2", nil, rotating("new"), ""},
		"the request is withdrawn midway":           {rotating("old", "new"), "", []keyReport{router("old", "new")}, rotating("new", "old"), ""},
		"another request arrives midway":            {rotating("old", "new"), "3", []keyReport{router("old", "new")}, rotating("new", "old"), ""},
		"another request arrives at the last step":  {rotating("new"), "3", []keyReport{router("new")}, finished, ""},
		"a user removed the new key before its use": {keyState{keys: testKeys("old"), request: "2", next: fingerprints("lost")[0], completedRequest: "1"}, "2", []keyReport{router("old", "lost")}, rotating("old", "new"), ""},
		"a user removed the new key while in use": {keyState{keys: testKeys("old"), request: "2", next: fingerprints("lost")[0], completedRequest: "1"}, "2", []keyReport{router("lost", "old")},
			keyState{keys: testKeys("old"), request: "2", next: fingerprints("lost")[0], completedRequest: "1"}, "waits for routers"},
		"a user added a third key": {rotating("old", "theirs", "new"), "2", []keyReport{router("old", "theirs", "new")}, rotating("new", "old", "theirs"), ""},
	} {
		got, waits := nextKeys(c.have, c.request, c.routers, newTestKey)
		if !got.equal(c.want) || !strings.Contains(waits, c.waits) || (waits == "") != (c.waits == "") {
			t.Errorf("%s: nextKeys = %+v (keys %q), waiting for %q; want %+v, waiting for %q", name, got, got.keys, waits, c.want, c.waits)
		}
	}
	many := make([]keyReport, 9)
	for i := range many {
		many[i].name = fmt.Sprintf("demo-%d", i)
	}
	if _, waits := nextKeys(settled, "2", many, newTestKey); !strings.Contains(waits, "4 more.") || strings.Contains(waits, "demo-5") {
		t.Errorf("the message for nine routers is %q, want five names and \"4 more.\"", waits)
	}
}

// During a key rotation, no running router ever uses a key that another one rejects, and all end up with only the new key. That
// holds in any order in which routers read the Secret, start, stop or fall silent, and across operator restarts and repeated
// requests.
func TestRotationNeverSplits(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 1))
		made := 0
		fresh := func() []byte { made++; return testKey(fmt.Sprintf("key %d", made)) }
		secret := keyState{keys: [][]byte{fresh()}}
		request := ""
		running := map[string][]string{}
		start := func(i int) { running[fmt.Sprintf("demo-%d", i)] = v1alpha1.KeyFingerprints(secret.keys) }
		for i := range 3 {
			start(i)
		}
		pass := func(heard func() bool) {
			var reports []keyReport
			for name, keys := range running {
				reports = append(reports, keyReport{name: name, stateKnown: heard(), keys: keys})
			}
			// nextKeys depends only on the Secret and the reports, so a restarted operator makes the same decision.
			secret, _ = nextKeys(secret, request, reports, fresh)
		}
		for range 200 {
			i := random.IntN(5)
			name := fmt.Sprintf("demo-%d", i)
			switch random.IntN(8) {
			case 0, 1, 2:
				pass(func() bool { return random.IntN(10) > 0 })
			case 3, 4:
				if running[name] != nil { // the kubelet refreshes the mounted Secret
					start(i)
				}
			case 5:
				delete(running, name)
			case 6:
				start(i)
			case 7:
				if random.IntN(5) == 0 {
					request = fmt.Sprint(random.IntN(4))
				}
			}
			for a, one := range running {
				for b, other := range running {
					if !slices.Contains(other, one[0]) {
						t.Fatalf("seed %d: %s uses a key that %s does not accept", seed, a, b)
					}
				}
			}
		}
		for range 12 {
			for name := range running {
				running[name] = v1alpha1.KeyFingerprints(secret.keys)
			}
			pass(func() bool { return true })
		}
		if secret.request != "" || len(secret.keys) != 1 || (request != "" && secret.completedRequest != request) {
			t.Fatalf("seed %d: the request %q ended in %+v, want a completed rotation with one key", seed, request, secret)
		}
	}
}

// A key rotation does not wait for a router that is not running, because it will read the current Secret when it starts.
func TestKeyReports(t *testing.T) {
	now := metav1.Now()
	pod := func(name string, change func(*corev1.Pod)) corev1.Pod {
		p := corev1.Pod{Name: name, Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "10.0.0.1"}}
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.ContainerName}}
		if change != nil {
			change(&p)
		}
		return p
	}
	s := &scope{view: routerstate.View{Replicas: map[string]routerstate.Replica{}}, pods: []corev1.Pod{
		pod("heard", nil),
		pod("silent", nil),
		pod("pending", func(p *corev1.Pod) { p.Status = corev1.PodStatus{Phase: corev1.PodPending} }),
		pod("crashing", func(p *corev1.Pod) {
			p.Status.ContainerStatuses[0].State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
		}),
		pod("ended", func(p *corev1.Pod) {
			p.Status.ContainerStatuses[0].State.Terminated = &corev1.ContainerStateTerminated{}
		}),
		pod("leaving", func(p *corev1.Pod) { p.DeletionTimestamp = &now }),
		pod("left", func(p *corev1.Pod) { p.DeletionTimestamp = &now }),
		pod("lost", nil),
	}}
	state := &v1alpha1.RouterReplicaState{Keys: []string{"k"}, KeysError: "e"}
	for _, name := range []string{"heard", "leaving", "crashing"} {
		s.view.Replicas[name] = routerstate.Replica{Connected: true, State: state}
	}
	s.view.Replicas["lost"] = routerstate.Replica{State: state}
	var got []string
	for _, r := range keyReports(s) {
		got = append(got, fmt.Sprintf("%s %v %v %s", r.name, r.stateKnown, r.keys, r.loadError))
	}
	want := []string{"heard true [k] e", "silent false [] ", "leaving true [k] e", "lost false [] "}
	if !slices.Equal(got, want) {
		t.Errorf("keyReports = %q\nwant %q", got, want)
	}
}

// keyMismatch names the routers whose keys differ from the Secret's, but not during a rotation.
func TestStrangers(t *testing.T) {
	have := keyState{keys: testKeys("a")}
	routers := []keyReport{
		{name: "demo-0", stateKnown: true, keys: fingerprints("a")}, {name: "demo-1", stateKnown: true, keys: fingerprints("b")},
		{name: "demo-2", stateKnown: true}, {name: "demo-3"},
	}
	if got := keyMismatch(have, routers); !slices.Equal(got, []string{"demo-1"}) {
		t.Errorf("keyMismatch = %v, want [demo-1]", got)
	}
	have.request = "1"
	if got := keyMismatch(have, routers); got != nil {
		t.Errorf("keyMismatch during a rotation = %v, want nil", got)
	}
}
