package ownership

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=create
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,resourceNames=owner.wamp-operator.io,verbs=get;patch

// LeaseName is the name of the Lease with which an operator claims a namespace.
const LeaseName = "owner.wamp-operator.io"

const (
	// Duration is how long a namespace's Lease stays valid without renewal. It is longer than a restart of the operator
	// takes.
	Duration = time.Minute
	// renewals is how many times per lease duration the operator renews its own Leases and reads those of other operators.
	renewals = 4
	// maxLeaseAge is the age of a renewTime at which a Lease is treated as expired on sight. It exceeds any plausible clock
	// skew between nodes.
	maxLeaseAge = 5 * time.Minute
)

// Namespaces claims namespaces for this operator with Leases, and tracks which are held by other operators. It is safe for
// concurrent use.
type Namespaces struct {
	// Client writes Leases, Live reads them from the API server.
	Client client.Client
	Live   client.Reader
	// Name is this operator's holder identity in the Leases. It is the same for all its pods, and after a restart.
	Name string
	// Watched lists the namespaces that the operator was explicitly configured to watch. They are claimed at startup. Any
	// other namespace is claimed when Owner is first called for it.
	Watched []string
	Log     logr.Logger
	// Duration is the duration of the Leases. If it is zero, the constant Duration is used.
	Duration time.Duration

	mu          sync.Mutex
	claims      map[string]*claim
	subscribers []func(namespace string)
}

// claim caches the state of one namespace's Lease. Writing any field requires requestMu. owner and checked are also guarded
// by Namespaces.mu.
type claim struct {
	// requestMu serializes the API requests for this namespace's Lease.
	requestMu sync.Mutex
	// held is the Lease as this operator last wrote it, or nil if this operator is not known to hold it.
	held *coordinationv1.Lease
	// owner is the name of the other operator that holds the namespace, or "" if this operator does. checked is when that
	// was last confirmed, or zero if never.
	owner   string
	checked time.Time
	// renewed is the renewTime in another operator's Lease, and renewalSeenAt is the local time at which that value was
	// first read. Expiry is measured from the local time, so that clock skew between nodes does not matter.
	renewed       time.Time
	renewalSeenAt time.Time
	// transferredAt is when this operator first saw that a user had transferred another operator's Lease to it.
	transferredAt time.Time
}

func (n *Namespaces) duration() time.Duration {
	if n.Duration > 0 {
		return n.Duration
	}
	return Duration
}

func (n *Namespaces) claim(namespace string) *claim {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.claims == nil {
		n.claims = map[string]*claim{}
	}
	c := n.claims[namespace]
	if c == nil {
		c = &claim{}
		n.claims[namespace] = c
	}
	return c
}

// Owner returns the name of the other operator that holds namespace, or "" if this operator does. It claims a namespace that
// no operator holds.
func (n *Namespaces) Owner(ctx context.Context, namespace string) (string, error) {
	c := n.claim(namespace)
	if owner, fresh := n.cachedOwner(c); fresh {
		return owner, nil
	}
	c.requestMu.Lock()
	defer c.requestMu.Unlock()
	if owner, fresh := n.cachedOwner(c); fresh {
		return owner, nil
	}
	return n.refresh(ctx, namespace, c)
}

// cachedOwner returns the namespace's last known owner, and reports whether that is still fresh. It goes stale before the
// Lease expires, so that an operator that cannot renew stops writing before another takes over.
func (n *Namespaces) cachedOwner(c *claim) (owner string, fresh bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return c.owner, !c.checked.IsZero() && time.Since(c.checked) < n.duration()*(renewals-1)/renewals
}

// refresh acquires or renews the namespace's Lease, records its owner in c, and notifies the subscribers of a change. It
// returns the other operator that holds the Lease, or "". c.requestMu must be held.
func (n *Namespaces) refresh(ctx context.Context, namespace string, c *claim) (string, error) {
	now := time.Now() // before the request, so that the Lease's age is never underestimated
	owner, err := n.acquireOrRenew(ctx, namespace, c, now)
	if apierrors.IsNotFound(err) { // the namespace is gone, and will be claimed again if it is recreated
		n.mu.Lock()
		delete(n.claims, namespace)
		n.mu.Unlock()
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("claiming namespace %s: %w", namespace, err)
	}
	n.mu.Lock()
	before, known := c.owner, !c.checked.IsZero()
	c.owner, c.checked = owner, now
	subscribers := slices.Clone(n.subscribers)
	n.mu.Unlock()
	if before == owner {
		return owner, nil
	}
	if owner != "" {
		n.Log.Info("ignoring a namespace of another operator", "namespace", namespace, "owner", owner)
	} else {
		n.Log.Info("took over a namespace from another operator", "namespace", namespace, "owner", before)
	}
	if known {
		for _, f := range subscribers {
			f(namespace)
		}
	}
	return owner, nil
}

// acquireOrRenew writes this operator's name to the Lease and returns "". If another operator holds a valid Lease, it
// returns that operator's name instead. The error is NotFound if the namespace does not exist.
func (n *Namespaces) acquireOrRenew(ctx context.Context, namespace string, c *claim, now time.Time) (string, error) {
	spec := coordinationv1.LeaseSpec{
		HolderIdentity:       &n.Name,
		LeaseDurationSeconds: new(int32(max(1, n.duration()/time.Second))),
		AcquireTime:          new(metav1.NewMicroTime(now)),
		RenewTime:            new(metav1.NewMicroTime(now)),
		LeaseTransitions:     new(int32(0)),
	}
	if c.held != nil {
		spec.AcquireTime, spec.LeaseTransitions = c.held.Spec.AcquireTime, c.held.Spec.LeaseTransitions
		err := n.write(ctx, c, c.held, spec)
		if !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
			return ignoreRefusal(c, err)
		}
	}
	lease := &coordinationv1.Lease{}
	err := n.Live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: LeaseName}, lease)
	if apierrors.IsNotFound(err) {
		lease = &coordinationv1.Lease{
			Namespace: namespace, Name: LeaseName, Labels: resource.OperatorLabels(),
			Spec: spec,
		}
		if err = n.Client.Create(ctx, lease); err == nil {
			c.held = lease
		}
		return ignoreRefusal(c, err)
	}
	if err != nil {
		return ignoreRefusal(c, err)
	}
	switch holder := ptr.Deref(lease.Spec.HolderIdentity, ""); {
	case holder != n.Name && holder != "" && c.isUnexpired(lease.Spec, now):
		c.transferredAt = time.Time{}
		return holder, nil
	case holder != n.Name:
		spec.LeaseTransitions = new(ptr.Deref(lease.Spec.LeaseTransitions, 0) + 1)
	case c.owner != "" && !c.transferComplete(now, n.duration()/renewals):
		return c.owner, nil
	default:
		spec.AcquireTime, spec.LeaseTransitions = lease.Spec.AcquireTime, lease.Spec.LeaseTransitions
	}
	return ignoreRefusal(c, n.write(ctx, c, lease, spec))
}

// write sets the spec of the Lease. It fails with a conflict if the Lease has changed since it was read.
func (n *Namespaces) write(ctx context.Context, c *claim, read *coordinationv1.Lease, spec coordinationv1.LeaseSpec) error {
	c.held = nil
	lease := read.DeepCopy()
	lease.Spec = spec
	err := n.Client.Patch(ctx, lease, client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{}))
	if err == nil {
		c.held = lease
	}
	return err
}

// ignoreRefusal returns the last known owner instead of err if err means that no Lease can be written: the namespace is
// terminating, or admission or RBAC refuses Leases. The operator then works without a Lease.
func ignoreRefusal(c *claim, err error) (string, error) {
	refused := kubeapi.Classify(err).IsRefusal()
	if refused || apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return c.owner, nil
	}
	return "", err
}

// isUnexpired reports whether another operator's Lease is still valid: by the local clock, its renewTime has changed within
// its duration.
func (c *claim) isUnexpired(lease coordinationv1.LeaseSpec, now time.Time) bool {
	if lease.RenewTime == nil || now.Sub(lease.RenewTime.Time) > maxLeaseAge {
		return false
	}
	if !c.renewed.Equal(lease.RenewTime.Time) || c.renewalSeenAt.IsZero() {
		c.renewed, c.renewalSeenAt = lease.RenewTime.Time, now
	}
	return now.Sub(c.renewalSeenAt) < time.Duration(ptr.Deref(lease.LeaseDurationSeconds, 0))*time.Second
}

// transferComplete reports whether one renewal interval has passed since a user wrote this operator's name into the Lease.
// By then the former owner has read the Lease and stopped.
func (c *claim) transferComplete(now time.Time, renewal time.Duration) bool {
	if c.transferredAt.IsZero() {
		c.transferredAt = now
	}
	if now.Sub(c.transferredAt) < renewal {
		return false
	}
	c.transferredAt = time.Time{}
	return true
}

// Subscribe registers f to be called when a namespace changes its owner. f must not block.
func (n *Namespaces) Subscribe(f func(namespace string)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.subscribers = append(n.subscribers, f)
}

// Elsewhere maps each namespace that another operator holds to that operator's name.
func (n *Namespaces) Elsewhere() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	out := map[string]string{}
	for namespace, c := range n.claims {
		if c.owner != "" {
			out[namespace] = c.owner
		}
	}
	return out
}

// Start claims the namespaces in Watched, and then periodically renews this operator's Leases and reads those of other
// operators, until ctx is done. It does not release the Leases, so that a restarted operator keeps its namespaces.
func (n *Namespaces) Start(ctx context.Context) error {
	ticker := time.NewTicker(n.duration() / renewals)
	defer ticker.Stop()
	for {
		for _, namespace := range n.Watched {
			n.claim(namespace)
		}
		n.mu.Lock()
		namespaces := slices.Collect(maps.Keys(n.claims))
		n.mu.Unlock()
		for _, namespace := range namespaces {
			c := n.claim(namespace)
			c.requestMu.Lock()
			_, err := n.refresh(ctx, namespace, c)
			c.requestMu.Unlock()
			lost := apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) // another operator wrote the Lease first
			if err != nil && !lost && ctx.Err() == nil {
				n.Log.Error(err, "renewing the Lease of a namespace", "namespace", namespace)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}
