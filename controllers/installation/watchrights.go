package installation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// RightsInterval is the default interval between checks of the operator's permissions.
const RightsInterval = 15 * time.Second

// ErrNamespaceBack is returned when the operator gains its permissions in a namespace that it had to skip at startup. The
// operator must then restart, because its cache covers a fixed list of namespaces.
var ErrNamespaceBack = errors.New("permissions in another watched namespace were granted")

// WatchRights periodically checks the operator's RBAC permissions in the watched namespaces.
type WatchRights struct {
	Client client.Client
	Log    logr.Logger
	// Namespaces lists the namespaces to check. If it is empty, cluster-wide permissions are checked.
	Namespaces []string
	// Every is the interval between checks. If it is zero, the constant RightsInterval is used.
	Every time.Duration

	mu sync.Mutex
	// missing maps each namespace to the permissions that the operator lacks there. The key "" means all namespaces.
	missing map[string][]string
	// skipped lists the namespaces that are not watched, because permissions were missing there at startup.
	skipped []string
}

// Begin makes the first check, and returns the entries of w.Namespaces in which the operator has its permissions. It returns
// an error if the operator has them nowhere. So a deleted namespace or role does not keep the operator from managing the
// other namespaces.
func (w *WatchRights) Begin(ctx context.Context) ([]string, error) {
	if err := w.checkPermissions(ctx); err != nil {
		return nil, err
	}
	if err := w.Ready(nil); err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var permitted []string
	w.skipped = nil
	for _, namespace := range w.Namespaces {
		if len(w.missing[namespace]) == 0 {
			permitted = append(permitted, namespace)
		} else {
			w.skipped = append(w.skipped, namespace)
		}
	}
	return permitted, nil
}

// checkPermissions updates w.missing with SelfSubjectAccessReviews, and logs each namespace in which permissions were lost or
// restored.
func (w *WatchRights) checkPermissions(ctx context.Context) error {
	namespaces := w.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	next := make(map[string][]string, len(namespaces))
	for _, namespace := range namespaces {
		missing, err := MissingRights(ctx, w.Client, namespace)
		if err != nil {
			return err
		}
		next[namespace] = missing
	}
	w.mu.Lock()
	before := w.missing
	w.missing = next
	w.mu.Unlock()
	for namespace, missing := range next {
		switch had := before[namespace]; {
		case len(missing) > 0 && len(had) == 0:
			w.Log.Info("missing permissions: the operator's role or the namespace was deleted; helm upgrade restores the role",
				"namespace", namespace, "missing", strings.Join(missing, ", "))
		case len(missing) == 0 && len(had) > 0:
			w.Log.Info("permissions restored", "namespace", namespace)
		}
	}
	return nil
}

// Start checks the permissions periodically until ctx is done. It returns ErrNamespaceBack if they are granted in a
// namespace that was skipped at startup.
func (w *WatchRights) Start(ctx context.Context) error {
	every := w.Every
	if every == 0 {
		every = RightsInterval
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		if err := w.checkPermissions(ctx); err != nil {
			w.Log.V(1).Info("cannot review the operator's permissions", "reason", err.Error())
			continue
		}
		w.mu.Lock()
		back := slices.ContainsFunc(w.skipped, func(namespace string) bool { return len(w.missing[namespace]) == 0 })
		w.mu.Unlock()
		if back {
			return ErrNamespaceBack
		}
	}
}

// NeedLeaderElection returns false, so that standby operator pods check their permissions too.
func (w *WatchRights) NeedLeaderElection() bool { return false }

// Ready is a readiness check that succeeds if the operator has its permissions in at least one namespace.
func (w *WatchRights) Ready(*http.Request) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	var reasons []string
	for namespace, missing := range w.missing {
		if len(missing) == 0 {
			return nil
		}
		where := "in namespace " + namespace
		if namespace == "" {
			where = "in all namespaces"
		}
		reasons = append(reasons, where+": "+strings.Join(missing, ", "))
	}
	slices.Sort(reasons)
	return fmt.Errorf("missing permissions %s", strings.Join(reasons, "; "))
}

// Lacking returns the namespaces in which the operator lacks permissions. The entry "" means all namespaces.
func (w *WatchRights) Lacking() (out []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for namespace, missing := range w.missing {
		if len(missing) > 0 {
			out = append(out, namespace)
		}
	}
	slices.Sort(out)
	return out
}
