package cluster

import (
	"context"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/issuers"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// issuerKeys returns the public keys of the token issuers that the cluster's realms accept, in the same form as the values
// of Secrets. If an issuer's keys have not been fetched since the operator started, it returns the keys that were last
// published.
func (r *Reconciler) issuerKeys(s *scope, compiled *snapshot.Snapshot) snapshot.Secrets {
	needed := compiled.Issuers()
	watched := map[issuers.Source]bool{}
	for _, sources := range needed {
		for _, from := range sources {
			watched[issuers.Source(from)] = true
		}
	}
	r.Issuers.Watch(s.name, watched)
	out := snapshot.Secrets{}
	for name, sources := range needed {
		document := snapshot.Secret{Values: map[string][]byte{}, Missing: map[string]string{}}
		for key, from := range sources {
			keys, err := r.Issuers.Keys(issuers.Source(from))
			last := s.memory.issuerKeys[name].Values[key]
			if err != nil {
				document.Missing[key] = fmt.Sprintf("its keys cannot be read: %.300s", err)
			}
			switch {
			case keys != nil:
				document.Values[key] = keySet(s.name, from, keys)
			case last != nil:
				document.Values[key] = last
			case err == nil:
				document.Missing[key] = "its keys are being read"
			}
		}
		out[name] = document
	}
	s.memory.issuerKeys = out
	return out
}

// unknownKey identifies a router's report that it received a token signed with an unknown key of an issuer.
type unknownKey struct {
	replica, issuer string
	at              int64
}

// refreshIssuers fetches a token issuer's keys again whenever a router newly reports a token signed with an unknown key.
func (r *Reconciler) refreshIssuers(s *scope) {
	reported := map[unknownKey]bool{}
	for name, replica := range s.view.Replicas {
		if replica.State == nil {
			continue
		}
		for issuer, at := range replica.State.UnknownTokenKeys {
			report := unknownKey{name, issuer, at}
			reported[report] = true
			if !s.memory.unknownKeys[report] {
				r.Issuers.Refresh(s.name, issuer)
			}
		}
	}
	s.memory.unknownKeys = reported
}

// keySet encodes an issuer's keys as the JSON that routers read: a JSON Web Key Set, or a ServiceAccountIssuer for the API
// server.
func keySet(cluster types.NamespacedName, from snapshot.IssuerSource, keys *issuers.Keys) []byte {
	var content any = map[string][]json.RawMessage{"keys": keys.Set}
	if from.Issuer == "" {
		content = v1alpha1.ServiceAccountIssuer{
			Issuer: keys.Issuer, Audience: v1alpha1.ServiceAccountAudience(cluster.Namespace, cluster.Name), Keys: keys.Set,
		}
	}
	out, err := json.Marshal(content)
	if err != nil {
		// The keys were marshalled before: only a change of the types could make this fail.
		panic(fmt.Sprintf("marshalling keys: %v", err))
	}
	return out
}

// issuerSource returns an event source that enqueues a WampCluster when the keys of one of its token issuers change.
func (r *Reconciler) issuerSource() source.Source {
	return source.Func(func(_ context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
		r.Issuers.Subscribe(func(cluster types.NamespacedName) {
			r.clusterStateStore.markDirty(cluster)
			queue.Add(ctrl.Request{NamespacedName: cluster})
		})
		return nil
	})
}
