package kube

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// StatsReader repeatedly fetches call statistics from a cluster's routers, and reuses its port forwards.
type StatsReader struct {
	source  *Source
	name    types.NamespacedName
	token   string
	readers routers.Readers
}

// NewStatsReader returns a StatsReader for the routers of c. The caller must close it.
func (s *Source) NewStatsReader(ctx context.Context, c *routers.Cluster) (*StatsReader, error) {
	name := client.ObjectKeyFromObject(&c.Object)
	token, err := s.Token(ctx, name)
	if err != nil {
		return nil, err
	}
	return &StatsReader{source: s, name: name, token: token, readers: routers.Readers{}}, nil
}

// Read fetches each running pod's call statistics for the given procedure and its callees, or for all declared procedures if
// the key is nil. The second result maps each pod that did not respond to its error.
func (r *StatsReader) Read(ctx context.Context, of *view.ProcedureKey) (map[string]*v1alpha1.RouterFigures, map[string]string, error) {
	pods, err := r.source.Pods(ctx, r.name)
	if err != nil {
		return nil, nil, err
	}
	running := routers.Readers{}
	for i := range pods {
		if pods[i].Status.Phase != corev1.PodRunning {
			continue
		}
		name := pods[i].Name
		running[name] = r.readers[name]
		if running[name] == nil {
			running[name] = r.source.Reader(r.name.Namespace, name, r.token)
		}
		delete(r.readers, name)
	}
	r.readers.Close() // only the readers of pods that no longer run are left
	r.readers = running
	answers, failures := running.CallStats(ctx, of)
	return answers, failures, nil
}

// Readers returns the admin port clients of the pods that were running at the last call of Read.
func (r *StatsReader) Readers() routers.Readers { return r.readers }

// Close closes the port forwards.
func (r *StatsReader) Close() { r.readers.Close() }
