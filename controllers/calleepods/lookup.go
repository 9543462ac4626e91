package calleepods

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v7"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// ReasonCalleeNotVerified is the reason of the event for a pod whose name a callee claims, although neither the callee's
// address nor its token proves that it runs there.
//
// Uses:
//   - Event: a callee claims to be a pod that has the readiness gate, but the operator cannot verify this. See
//     docs/releasing.md#what-the-readiness-gate-requires.
const ReasonCalleeNotVerified = "CalleeNotVerified"

const (
	// A lookup that finds no pod is repeated after firstRetry, and then after twice as long each time, up to
	// maxRetry. A callee often registers before the kubelet has reported the address of its pod.
	firstRetry = 250 * time.Millisecond
	maxRetry   = 5 * time.Minute
)

// lookup is the state of the search for the pod in which a callee's session runs.
type lookup struct {
	// pod is set once the pod is found. A session never changes its pod.
	pod *pod
	// due is the time of the next attempt. It is zero until an attempt has found no pod.
	due    time.Time
	delays backoff.ExponentialBackOff
	// warned is true once an event with ReasonCalleeNotVerified has been recorded.
	warned bool
}

// pod holds the properties of a callee's pod that are kept between reconciles.
type pod struct {
	name    types.NamespacedName
	uid     types.UID
	optedIn bool
	// node is the name of the pod's node. It is empty if the pod may be just a proxy in front of the callee.
	node string
	// showAsCalleeName is true if statuses should show the callee under this pod's name. For a pod that may be just a proxy, it
	// is true only if the callee has no instance name and would otherwise be shown by its address.
	showAsCalleeName bool
	// gate is the status of the pod's ReadinessGate condition, or "" if the condition is absent.
	gate corev1.ConditionStatus
	// gateMessage is the message of the pod's ReadinessGate condition.
	gateMessage string
	revision    revision
	// maxRegistrations is the highest number of registrations that the pod's callees have had, and maxRegistrationsAt is when they reached it.
	maxRegistrations   int
	maxRegistrationsAt time.Time
}

func newPod(object *corev1.Pod, c *callee) *pod {
	found := &pod{name: client.ObjectKeyFromObject(object), uid: object.UID, optedIn: optedIn(object), revision: revisionOf(object)}
	found.gate = gateOf(object).Status
	found.gateMessage = gateOf(object).Message
	if found.optedIn || object.Name == c.Instance {
		found.node = object.Spec.NodeName
	}
	found.showAsCalleeName = found.optedIn || object.Name == c.Instance || c.Instance == ""
	return found
}

// lookUpPods searches for the pod of each session whose pod is not known yet, starting with the newest session. It returns
// the time until the next search is due, or 0.
func (r *Reconciler) lookUpPods(ctx context.Context, namespace string, state *namespaceState, callees map[session]*callee) (time.Duration, error) {
	lookups := make(map[session]*lookup, len(callees))
	var open []session
	for id, c := range callees {
		lookups[id] = cmp.Or(state.lookups[id], &lookup{delays: backoff.ExponentialBackOff{InitialInterval: firstRetry, Multiplier: 2, MaxInterval: maxRetry}})
		if lookups[id].pod == nil && c.mayRunIn(namespace) {
			open = append(open, id)
		}
	}
	state.lookups = lookups
	slices.SortFunc(open, func(a, b session) int { return cmp.Compare(callees[b].Stamp, callees[a].Stamp) })

	search := podSearch{Reconciler: r, namespace: namespace, byIP: map[netip.Addr]*corev1.Pod{}}
	var waits []time.Duration
	for _, id := range open {
		l := lookups[id]
		now := r.Now()
		if now.Before(l.due) {
			waits = append(waits, l.due.Sub(now))
			continue
		}
		limiters := r.limitersFor(state, l)
		if !limiters.allow(now) {
			waits = append(waits, throttledRetry)
			continue
		}
		before := search.requests
		object, err := search.find(ctx, callees[id], l)
		limiters.charge(now, search.requests-before)
		if err != nil {
			return 0, err
		}
		if object != nil {
			l.pod = newPod(object, callees[id])
			continue
		}
		delay := l.delays.NextBackOff()
		l.due = now.Add(delay)
		waits = append(waits, delay)
	}
	if len(waits) == 0 {
		return 0, nil
	}
	return slices.Min(waits), nil
}

// delayedCallees returns the callees whose first pod lookup was postponed by a rate limit or an error. They could be running
// in any pod.
func delayedCallees(namespace string, state *namespaceState, callees map[session]*callee) map[session]*callee {
	delayed := map[session]*callee{}
	for id, l := range state.lookups {
		if l.pod == nil && l.due.IsZero() && callees[id].mayRunIn(namespace) {
			delayed[id] = callees[id]
		}
	}
	return delayed
}

// mayRunIn reports whether a pod lookup in namespace can succeed: the callee has an IP address, or a ServiceAccount token
// from that namespace.
func (c *callee) mayRunIn(namespace string) bool {
	return c.ip().IsValid() || c.PodNamespace == namespace
}

// runsIn reports whether the callee's ServiceAccount token or IP address proves that it runs in the pod object.
func (c *callee) runsIn(object *corev1.Pod) bool {
	named := object.Name == c.Instance
	if c.PodNamespace != "" {
		return named && c.PodNamespace == object.Namespace
	}
	return hasIP(object, c.ip()) && (named || ownsAddress(object))
}

// ownsAddress reports whether a pod's IP address identifies it. Pods with hostNetwork share their node's address, and the
// address of a finished or terminating pod may already have been reused.
func ownsAddress(object *corev1.Pod) bool {
	ended := object.Status.Phase == corev1.PodSucceeded || object.Status.Phase == corev1.PodFailed
	return !object.Spec.HostNetwork && !ended && object.DeletionTimestamp == nil
}

// podSearch performs the pod lookups of one reconcile, and counts their API requests.
type podSearch struct {
	*Reconciler
	namespace string
	// byIP caches the pod found for each IP address, because all callees behind a proxy share the proxy's address.
	byIP     map[netip.Addr]*corev1.Pod
	requests int
}

// find returns the pod that a callee provably runs in, or nil.
func (s *podSearch) find(ctx context.Context, c *callee, l *lookup) (*corev1.Pod, error) {
	named, err := s.withName(ctx, c.Instance)
	if err != nil {
		return nil, err
	}
	if named != nil && c.runsIn(named) {
		return named, nil
	}
	if c.PodNamespace != "" {
		return nil, nil // the callee's token is bound to a pod that is gone or in another namespace
	}
	found, err := s.withIP(ctx, c.ip())
	if err != nil {
		return nil, err
	}
	waits := named != nil && named.Status.PodIP != "" && optedIn(named) && gateOf(named).Status != corev1.ConditionTrue
	if waits && !l.warned {
		l.warned = true
		conditions.Emit(s.Events, named, nil, conditions.Event{
			Type: corev1.EventTypeWarning, Reason: ReasonCalleeNotVerified, Action: "Verify",
			Note: fmt.Sprintf("A callee has the name of this pod, but connects from %s, so the readiness gate %s stays closed. "+
				"Behind a sidecar or a proxy, let the callee authenticate with its ServiceAccount token.", c.ip(), ReadinessGate),
		})
	}
	return found, nil
}

// withName returns the pod called name in s.namespace, or nil if there is none.
func (s *podSearch) withName(ctx context.Context, name string) (*corev1.Pod, error) {
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return nil, nil
	}
	s.requests++
	object := &corev1.Pod{}
	err := s.Live.Get(ctx, types.NamespacedName{Namespace: s.namespace, Name: name}, object)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the pod %s/%s of a callee: %w", s.namespace, name, err)
	}
	return object, nil
}

// withIP returns the pod that ip identifies, or nil if there is not exactly one.
func (s *podSearch) withIP(ctx context.Context, ip netip.Addr) (*corev1.Pod, error) {
	if known, asked := s.byIP[ip]; asked {
		return known, nil
	}
	s.requests++
	var list corev1.PodList
	// With resource version 0 the API server answers from its cache, and does not read the namespace from etcd.
	fromCache := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
	err := s.Live.List(ctx, &list, fromCache, client.InNamespace(s.namespace), client.MatchingFields{"status.podIP": ip.String()})
	if err != nil {
		return nil, fmt.Errorf("finding the pod with the address %s: %w", ip, err)
	}
	candidates := slices.DeleteFunc(list.Items, func(object corev1.Pod) bool { return !ownsAddress(&object) })
	s.byIP[ip] = nil
	if len(candidates) == 1 {
		s.byIP[ip] = &candidates[0]
	}
	return s.byIP[ip], nil
}

// ip returns the address that the callee connects from. It is not valid for a Unix socket or a closed session.
func (c *callee) ip() netip.Addr {
	withPort, err := netip.ParseAddrPort(c.Address)
	if err == nil {
		return withPort.Addr().Unmap()
	}
	ip, _ := netip.ParseAddr(c.Address)
	return ip.Unmap()
}

func hasIP(object *corev1.Pod, ip netip.Addr) bool {
	return slices.ContainsFunc(object.Status.PodIPs, func(have corev1.PodIP) bool {
		parsed, err := netip.ParseAddr(have.IP)
		return err == nil && parsed == ip
	})
}

// gatedPod is a pod with the readiness gate, together with a summary of the registrations of all its sessions.
type gatedPod struct {
	*pod
	// activeSessions lists the pod's sessions that are active callees.
	activeSessions []session
	// These fields summarize all callees in the pod. declarations is the set of WampProcedures and WampServices that they
	// serve, and procedures is the number of their registrations. missingRequired holds the procedures that a WampService
	// requires and that are not registered.
	declarations    map[snapshot.ObjectKey]bool
	procedures      int
	missingRequired missingProcedures
	// gateAboutToOpen is true if the pod's readiness gate waits only for a delay to expire.
	gateAboutToOpen bool
	// release identifies the pod's workload and the age of its revision. readReleases sets it.
	release release
}

// podsOf returns the callees' pods that have the readiness gate, sorted by name.
func podsOf(state *namespaceState, callees map[session]*callee) []*gatedPod {
	byUID := map[types.UID]*gatedPod{}
	for id, c := range callees {
		l := state.lookups[id]
		if l.pod == nil || !l.pod.optedIn {
			continue
		}
		gated := byUID[l.pod.uid]
		if gated == nil {
			gated = &gatedPod{pod: l.pod, declarations: map[snapshot.ObjectKey]bool{}}
			byUID[l.pod.uid] = gated
		}
		// All sessions of a pod share one pod struct. Treat the readiness gate as True if the pod lookup for any session has
		// seen it True.
		if l.pod.gate == corev1.ConditionTrue {
			gated.gate = corev1.ConditionTrue
		}
		l.pod = gated.pod
		c.gatedPod = gated
		if c.active {
			gated.activeSessions = append(gated.activeSessions, id)
		}
		gated.procedures += c.procedures
		gated.missingRequired = gated.missingRequired.or(c.missingRequired)
		for _, key := range c.declarations {
			gated.declarations[key] = true
		}
	}
	return slices.SortedFunc(maps.Values(byUID), func(a, b *gatedPod) int { return cmp.Compare(a.name.Name, b.name.Name) })
}
