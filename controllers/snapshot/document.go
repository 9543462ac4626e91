package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// document is one object as routers read it: nothing of its metadata but the names, so that a new
// label or a new status is no new snapshot.
type document struct {
	generation int64
	content    []byte
	hash       string
	remark     string // what people should know of an accepted object
}

func newDocument(object client.Object, kind string, spec any) document {
	body, err := yaml.Marshal(struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
		Metadata   struct {
			Name      string `json:"name"`
			Namespace string `json:"namespace"`
		} `json:"metadata"`
		Spec any `json:"spec"`
	}{
		APIVersion: v1alpha1.GroupVersion.String(),
		Kind:       kind,
		Metadata: struct {
			Name      string `json:"name"`
			Namespace string `json:"namespace"`
		}{object.GetName(), object.GetNamespace()},
		Spec: spec,
	})
	if err != nil {
		// Strings, numbers and lists of them: only a change of the types could make this fail.
		panic(fmt.Sprintf("marshalling a %s: %v", kind, err))
	}
	return document{generation: object.GetGeneration(), content: append([]byte(separator), body...), hash: bodyHash(body)}
}

// maxRemarks is how many rules of a realm its status names.
const maxRemarks = 8

// remarkOn names the rules of a realm that take something away from others.
func remarkOn(object client.Object) string {
	realm, ok := object.(*v1alpha1.WampRealm)
	if !ok {
		return ""
	}
	narrowed := realm.NarrowedPermissions()
	if more := len(narrowed) - maxRemarks; more > 0 {
		narrowed = append(narrowed[:maxRemarks], fmt.Sprintf("and %d more, which wamp-router check names", more))
	}
	if len(narrowed) == 0 {
		return ""
	}
	return " Its permissions: " + strings.Join(narrowed, "; ") + "."
}

// clusterDocument returns what routers need of the cluster: the allowed hosts, and its size where
// partitionPolicy depends on it. Elsewhere the size is left out, so that scaling is no new snapshot.
func clusterDocument(info ClusterInfo) []byte {
	spec := map[string]any{}
	if info.Cluster.Spec.PartitionPolicy == v1alpha1.PartitionMajority {
		spec["replicas"], spec["partitionPolicy"] = info.Routers, v1alpha1.PartitionMajority
	}
	if egress := info.Cluster.Spec.Egress; egress != nil {
		spec["egress"] = egress
	}
	if len(spec) == 0 {
		return nil
	}
	return newDocument(info.Cluster, v1alpha1.KindWampCluster, spec).content
}

// separator is the line before every document. No line in a document is like it: their strings
// have no line feeds.
const separator = "---\n"

func bodyHash(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:8])
}

// written is what stands in the content of a snapshot: the hashes of the documents, and what
// they refer to.
type written struct {
	documents  map[ObjectKey]string
	references map[ObjectKey][]reference
}

// refer records the references of a document.
func (w written) refer(key ObjectKey, refs []reference) {
	if len(refs) > 0 {
		w.references[key] = refs
	}
}

// document stands for a document together with those of the values that it refers to; empty when
// there is no such document.
func (w written) document(values map[place][sha256.Size]byte, key ObjectKey) string {
	hash, refs := w.documents[key], w.references[key]
	if hash == "" || len(refs) == 0 {
		return hash
	}
	all := sha256.New()
	for _, r := range refs {
		if digest, there := values[place{r.secret, r.key}]; there {
			all.Write([]byte{1})
			all.Write(digest[:])
		} else {
			all.Write([]byte{0})
		}
	}
	return hash + " " + hex.EncodeToString(all.Sum(nil)[:8])
}

// parse reads the content of a snapshot. What does not look like a document is left out: it is as
// if no router served it.
func parse(content []byte) written {
	parts := bytes.Split(append([]byte("\n"), content...), []byte("\n"+separator))
	out := written{documents: make(map[ObjectKey]string, len(parts)), references: map[ObjectKey][]reference{}}
	for i, body := range parts[1:] {
		if i < len(parts)-2 {
			body = append(body[:len(body):len(body)], '\n') // Split took it
		}
		var object metav1.PartialObjectMetadata
		if err := yaml.Unmarshal(body, &object); err != nil || object.Name == "" || object.Kind == v1alpha1.KindWampCluster {
			continue // nor is the cluster: its own status does not ask who serves it
		}
		key := ObjectKey{Kind: object.Kind, NamespacedName: client.ObjectKeyFromObject(&object)}
		out.documents[key] = bodyHash(body)
		realm, procedure := &v1alpha1.WampRealm{}, &v1alpha1.WampProcedure{}
		switch {
		case key.Kind == v1alpha1.KindWampRealm && yaml.Unmarshal(body, realm) == nil:
			out.refer(key, references(realm))
		case key.Kind == v1alpha1.KindWampProcedure && yaml.Unmarshal(body, procedure) == nil:
			out.refer(key, targetReferences(procedure.Namespace, serviceTargets(procedure)))
		}
	}
	return out
}
