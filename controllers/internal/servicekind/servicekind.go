// Package servicekind lets the operator run before the CRD of WampService is installed.
//
// Users who manage CRDs or roles apart from the operator may upgrade the operator first. A manager that watches a
// kind which it cannot list never starts, and that would stop the reconciliation of all other kinds. So everything
// that reads WampServices goes through a Gate, which begins to watch them when that becomes possible.
package servicekind

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
)

const (
	// defaultInterval is how often a Gate checks whether the WampService CRD has been installed.
	defaultInterval = 10 * time.Second
	// retryInterval is the pause after a check has failed with an error other than a missing CRD or permission.
	retryInterval = 200 * time.Millisecond
)

// Gate reads WampServices once their CRD is installed and the operator may list them. Until then, and for a nil Gate, all
// lists are empty.
type Gate struct {
	live       client.Reader
	cache      cache.Cache
	namespaces []string
	interval   time.Duration
	log        logr.Logger

	// checked is closed once it is known whether WampServices can be listed. Reads wait for it, because a premature empty
	// list would remove all services from the routers.
	checked chan struct{}
	// served is closed once WampServices can be watched. If the first check succeeds, it is closed before checked.
	served chan struct{}
}

// Add creates a Gate and adds it to mgr. namespaces lists the watched namespaces, and is empty for all. interval is the time
// between checks for the WampService CRD, or 0 for the default.
func Add(mgr ctrl.Manager, namespaces []string, interval time.Duration) (*Gate, error) {
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	gate := &Gate{
		live:       mgr.GetAPIReader(),
		cache:      mgr.GetCache(),
		namespaces: namespaces,
		interval:   cmp.Or(interval, defaultInterval),
		log:        mgr.GetLogger().WithName("wampservices"),
		checked:    make(chan struct{}),
		served:     make(chan struct{}),
	}
	return gate, mgr.Add(gate)
}

// NeedLeaderElection returns false, so that a standby operator pod fills its cache too.
func (g *Gate) NeedLeaderElection() bool { return false }

// Start polls the API server until WampServices can be listed or ctx is done.
func (g *Gate) Start(ctx context.Context) error {
	markChecked := sync.OnceFunc(func() { close(g.checked) })
	reported := false
	for {
		pause := g.interval
		err := g.check(ctx)
		switch {
		case err == nil:
			if reported {
				g.log.Info("WampServices are served now")
			}
			close(g.served)
			markChecked()
			return nil
		case meta.IsNoMatchError(err), apierrors.IsNotFound(err), apierror.Classify(err) == apierror.Forbidden:
			if !reported {
				g.log.Info("WampServices are ignored until their CRD and the operator's role of this release are applied", "reason", err.Error())
				reported = true
			}
			markChecked()
		case !reported:
			pause = retryInterval
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

// check starts the WampService informer if WampServices can be listed in all watched namespaces.
func (g *Gate) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, defaultInterval)
	defer cancel()
	for _, namespace := range g.namespaces {
		err := g.live.List(ctx, &v1alpha1.WampServiceList{}, client.InNamespace(namespace), client.Limit(1))
		if err != nil {
			return err
		}
	}
	_, err := g.cache.GetInformer(ctx, &v1alpha1.WampService{}, cache.BlockUntilSynced(false))
	return err
}

// isServed reports whether WampServices can be read. It blocks until the API server has answered that question once.
func (g *Gate) isServed(ctx context.Context) (bool, error) {
	if g == nil {
		return false, nil
	}
	select {
	case <-ctx.Done():
		return false, fmt.Errorf("checking whether WampServices are served: %w", ctx.Err())
	case <-g.checked:
	}
	select {
	case <-g.served:
		return true, nil
	default:
		return false, nil
	}
}

// Get reads a WampService from the cache. It returns a NotFound error if the kind is not served.
func (g *Gate) Get(ctx context.Context, name types.NamespacedName) (*v1alpha1.WampService, error) {
	served, err := g.isServed(ctx)
	if err != nil {
		return nil, err
	}
	if !served {
		return nil, apierrors.NewNotFound(v1alpha1.GroupVersion.WithResource("wampservices").GroupResource(), name.Name)
	}
	service := &v1alpha1.WampService{}
	return service, g.cache.Get(ctx, name, service)
}

// List returns the WampServices of a namespace, or of all if it is empty. They share memory with the cache, and must
// not be modified.
func (g *Gate) List(ctx context.Context, namespace string) ([]v1alpha1.WampService, error) {
	served, err := g.isServed(ctx)
	if !served {
		return nil, err
	}
	var list v1alpha1.WampServiceList
	err = g.cache.List(ctx, &list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing WampServices: %w", err)
	}
	return list.Items, nil
}

// OfCluster returns the WampServices that refer to cluster. They share memory with the cache, and must not be modified.
func (g *Gate) OfCluster(ctx context.Context, cluster types.NamespacedName) ([]v1alpha1.WampService, error) {
	all, err := g.List(ctx, "")
	var found []v1alpha1.WampService
	for i := range all {
		if all[i].Spec.ClusterRef.Key(all[i].Namespace) == cluster {
			found = append(found, all[i])
		}
	}
	return found, err
}

// Source returns a source of events of WampServices. It does not delay the start of its controller.
func (g *Gate) Source(h handler.EventHandler, predicates ...predicate.Predicate) source.Source {
	return source.Func(func(ctx context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
		if g == nil {
			return nil
		}
		go func() {
			select {
			case <-ctx.Done():
				return
			case <-g.served:
			}
			kind := source.Kind[client.Object](g.cache, &v1alpha1.WampService{}, h, predicates...)
			err := kind.Start(ctx, queue)
			if err == nil {
				err = kind.WaitForSync(ctx)
			}
			if err != nil && ctx.Err() == nil {
				g.log.Error(err, "watching WampServices")
			}
		}()
		return nil
	})
}
