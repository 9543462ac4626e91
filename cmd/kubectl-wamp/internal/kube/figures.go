package kube

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Figures reads the figures of a cluster's routers several times, over the same connections.
type Figures struct {
	source  *Source
	name    types.NamespacedName
	token   string
	readers routers.Readers
}

// Figures returns a reader of the cluster's figures. Close it.
func (s *Source) Figures(ctx context.Context, c *routers.Cluster) (*Figures, error) {
	name := client.ObjectKeyFromObject(&c.Object)
	token, err := s.Token(ctx, name)
	if err != nil {
		return nil, err
	}
	return &Figures{source: s, name: name, token: token, readers: routers.Readers{}}, nil
}

// Read returns the figures of all procedures, or of one with its callees, by pod. The second result has
// the pods that did not answer, with the reason.
func (f *Figures) Read(ctx context.Context, of *snapshot.ProcedureKey) (map[string]*v1alpha1.RouterFigures, map[string]string, error) {
	pods, err := f.source.Pods(ctx, f.name)
	if err != nil {
		return nil, nil, err
	}
	running := routers.Readers{}
	for i := range pods {
		if pods[i].Status.Phase != corev1.PodRunning {
			continue
		}
		name := pods[i].Name
		running[name] = f.readers[name]
		if running[name] == nil {
			running[name] = f.source.Reader(f.name.Namespace, name, f.token)
		}
		delete(f.readers, name)
	}
	f.readers.Close() // those of pods that are gone
	f.readers = running
	answers, trouble := running.Figures(ctx, of)
	return answers, trouble, nil
}

// Readers returns the readers of the last Read.
func (f *Figures) Readers() routers.Readers { return f.readers }

// Close ends the connections.
func (f *Figures) Close() { f.readers.Close() }
