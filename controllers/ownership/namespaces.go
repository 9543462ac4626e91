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

	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=create
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,resourceNames=owner.wamp-operator.io,verbs=get;patch

// LeaseName is the name of the Lease in each namespace that an operator works in.
const LeaseName = "owner.wamp-operator.io"

const (
	// Duration is how long a namespace stays with an operator that does not renew its Lease. It is longer than
	// the restart of an operator takes.
	Duration = time.Minute
	// renewals is how often a Lease is renewed, or that of another operator read, within its duration.
	renewals = 4
	// stale is the age at which a Lease has run out whatever the difference between the clocks of two nodes.
	stale = 5 * time.Minute
)

// Namespaces knows which namespaces are this operator's. Its methods may be called from several goroutines.
type Namespaces struct {
	// Client writes Leases, Live reads them from the API server.
	Client client.Client
	Live   client.Reader
	// Name of this operator, the same for all its replicas and after a restart.
	Name string
	// Watched are the namespaces that the operator was given by name. It claims them at its start, and others
	// when there is something to do.
	Watched []string
	Log     logr.Logger
	// Duration of the Leases; default Duration.
	Duration time.Duration

	mu          sync.Mutex
	claims      map[string]*claim
	subscribers []func(namespace string)
}

// claim is what is known of one namespace. The fields are written under Namespaces.mu by whoever holds asking.
type claim struct {
	// asking is held during a request about the Lease.
	asking sync.Mutex
	// held is the Lease as this operator wrote it last, nil when it is not known to be this operator's.
	held *coordinationv1.Lease
	// owner is the other operator that has the namespace; empty when it is this one's. checked is when that
	// was so, zero when it is not known.
	owner   string
	checked time.Time
	// renewed is the last renewal by another operator, and seen is when it was first seen: the clocks of two
	// nodes are not compared.
	renewed time.Time
	seen    time.Time
	// given is when the Lease was first seen to name this operator while another one worked there.
	given time.Time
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

// Owner returns the name of the other operator that a namespace belongs to, empty when it is this operator's.
// A namespace without an owner becomes this operator's.
func (n *Namespaces) Owner(ctx context.Context, namespace string) (string, error) {
	c := n.claim(namespace)
	if owner, fresh := n.known(c); fresh {
		return owner, nil
	}
	c.asking.Lock()
	defer c.asking.Unlock()
	if owner, fresh := n.known(c); fresh {
		return owner, nil
	}
	return n.ask(ctx, namespace, c)
}

// known returns the owner as it was found last, and whether that still counts: a Lease that could not be
// renewed is given up before another operator takes it.
func (n *Namespaces) known(c *claim) (owner string, fresh bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return c.owner, !c.checked.IsZero() && time.Since(c.checked) < n.duration()*(renewals-1)/renewals
}

// ask writes or renews the Lease, and notes whose it is. The caller holds c.asking.
func (n *Namespaces) ask(ctx context.Context, namespace string, c *claim) (string, error) {
	now := time.Now() // before the request: the Lease is not taken for younger than it is
	owner, err := n.take(ctx, namespace, c, now)
	if apierrors.IsNotFound(err) { // the namespace is gone; when it is made again it is claimed anew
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

// take returns the other operator whose Lease runs, or writes this one's. The error is NotFound when there is no
// such namespace.
func (n *Namespaces) take(ctx context.Context, namespace string, c *claim, now time.Time) (string, error) {
	spec := coordinationv1.LeaseSpec{
		HolderIdentity:       &n.Name,
		LeaseDurationSeconds: ptr.To(int32(max(1, n.duration()/time.Second))),
		AcquireTime:          ptr.To(metav1.NewMicroTime(now)),
		RenewTime:            ptr.To(metav1.NewMicroTime(now)),
		LeaseTransitions:     ptr.To[int32](0),
	}
	if c.held != nil {
		spec.AcquireTime, spec.LeaseTransitions = c.held.Spec.AcquireTime, c.held.Spec.LeaseTransitions
		err := n.write(ctx, c, c.held, spec)
		if !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
			return without(c, err)
		}
	}
	lease := &coordinationv1.Lease{}
	err := n.Live.Get(ctx, types.NamespacedName{Namespace: namespace, Name: LeaseName}, lease)
	if apierrors.IsNotFound(err) {
		lease = &coordinationv1.Lease{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: LeaseName, Labels: resource.OperatorLabels()},
			Spec:       spec,
		}
		if err = n.Client.Create(ctx, lease); err == nil {
			c.held = lease
		}
		return without(c, err)
	}
	if err != nil {
		return without(c, err)
	}
	switch holder := ptr.Deref(lease.Spec.HolderIdentity, ""); {
	case holder != n.Name && holder != "" && c.runs(lease.Spec, now):
		c.given = time.Time{}
		return holder, nil
	case holder != n.Name:
		spec.LeaseTransitions = ptr.To(ptr.Deref(lease.Spec.LeaseTransitions, 0) + 1)
	case c.owner != "" && !c.left(now, n.duration()/renewals):
		return c.owner, nil
	default:
		spec.AcquireTime, spec.LeaseTransitions = lease.Spec.AcquireTime, lease.Spec.LeaseTransitions
	}
	return without(c, n.write(ctx, c, lease, spec))
}

// write replaces the Lease if it still is as it was read.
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

// without returns who owns a namespace after a request that may have failed because there can be no Lease: the
// namespace is being deleted, admission refuses Leases, or the operator's role is that of a release without such Leases.
// The operator then works as that release did.
func without(c *claim, err error) (string, error) {
	refused := apierror.Classify(err).IsRefusal()
	if refused || apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return c.owner, nil
	}
	return "", err
}

// runs reports whether the Lease of another operator still counts: it was renewed within its duration, as this
// operator saw it.
func (c *claim) runs(lease coordinationv1.LeaseSpec, now time.Time) bool {
	if lease.RenewTime == nil || now.Sub(lease.RenewTime.Time) > stale {
		return false
	}
	if !c.renewed.Equal(lease.RenewTime.Time) || c.seen.IsZero() {
		c.renewed, c.seen = lease.RenewTime.Time, now
	}
	return now.Sub(c.seen) < time.Duration(ptr.Deref(lease.LeaseDurationSeconds, 0))*time.Second
}

// left reports whether the former owner has had the time to read the Lease since somebody wrote this operator's
// name into it.
func (c *claim) left(now time.Time, renewal time.Duration) bool {
	if c.given.IsZero() {
		c.given = now
	}
	if now.Sub(c.given) < renewal {
		return false
	}
	c.given = time.Time{}
	return true
}

// Subscribe has f called when a namespace got another owner. f must not block.
func (n *Namespaces) Subscribe(f func(namespace string)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.subscribers = append(n.subscribers, f)
}

// Elsewhere returns the namespaces that other operators have, with the names of these.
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

// Start claims the namespaces in Watched, renews the Leases of this operator and reads those of others, until ctx
// ends. Leases are not given back: a restarted operator finds its namespaces as it left them.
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
			c.asking.Lock()
			_, err := n.ask(ctx, namespace, c)
			c.asking.Unlock()
			lost := apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) // another operator was faster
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
