package snapshot

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/scaling"
	"github.com/wamp-operator/wamp-operator/internal/optional"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
)

// document is one object as routers read it: nothing of its metadata but the names, so that a new
// label or a new status is no new snapshot.
type document struct {
	generation int64
	content    []byte
	hash       string
	// decision is on the object by itself, whatever the others declare.
	decision   conditions.State
	references []reference
	targets    []target
	// ungranted has a sentence for each authenticator and authorizer that is left out.
	ungranted []string
	// service is a copy of a WampService with its defaults.
	service *v1alpha1.WampService
}

// maxDocumentBytes leaves room for the first line of a part.
const maxDocumentBytes = MaxBytes - 256

// newDocument checks a realm, procedure or service as routers do. The CRDs admit more, and a router refuses a whole
// snapshot for one document.
func newDocument(object client.Object, kind string) document {
	d := document{generation: object.GetGeneration(), decision: accepted()}
	var spec any
	var invalid error
	switch o := object.(type) {
	case *v1alpha1.WampRealm:
		// The operator enforces these, and routers of earlier releases would refuse them.
		served := o.Spec
		served.AuthGrants, served.ProcedureNamespaces = nil, nil
		spec, invalid = served, validate(o.DeepCopy())
		d.targets, d.references = webhookTargets(o), references(o)
	case *v1alpha1.WampProcedure:
		spec, invalid = o.Spec, validate(o.DeepCopy())
		d.targets = serviceTargets(o)
		d.references = targetReferences(o.Namespace, d.targets)
	case *v1alpha1.WampService:
		d.service = o.DeepCopy()
		spec = o.Spec
		invalid = validate(d.service)
	}
	body, err := encode(object, kind, spec)
	hash := bodyHash(body)
	if err == nil && kind == v1alpha1.KindWampService {
		body, err = optional.Hide(body)
	}
	switch err = cmp.Or(invalid, err, checkIssuerNames(d.references)); {
	case err != nil:
		d.decision = refusal(ReasonInvalid, err)
	case len(body) > maxDocumentBytes:
		d.decision = refusal(ReasonTooLarge, fmt.Errorf("it has %d bytes, and the limit is %d: shorten its roles or principals", len(body), maxDocumentBytes))
	default:
		d.content, d.hash = append([]byte(separator), body...), hash
		d.decision.Message += remarkOn(object)
	}
	return d
}

// maxRemarks is how many rules of a realm its status names.
const maxRemarks = 8

// remarkOn names the rules of a realm that take something away from others, the URIs that are not the patterns they
// look like, and the clients for which {authid} does not work.
func remarkOn(object client.Object) string {
	realm, ok := object.(*v1alpha1.WampRealm)
	if !ok {
		return ""
	}
	var warnings []string
	for _, found := range slices.Concat(ownuris.PatternWarnings(&realm.Spec), ownuris.Warnings(&realm.Spec)) {
		warnings = append(warnings, found.Field+": "+found.Text)
	}
	return remark("Its permissions", realm.NarrowedPermissions()) + remark("Warning", warnings)
}

// remark returns a sentence with the first maxRemarks items, or "" without any.
func remark(title string, items []string) string {
	if more := len(items) - maxRemarks; more > 0 {
		items = append(items[:maxRemarks], fmt.Sprintf("and %d more, which wamp-router check names", more))
	}
	if len(items) == 0 {
		return ""
	}
	return " " + title + ": " + strings.Join(items, "; ") + "."
}

// clusterDocument returns what routers need of the cluster: the allowed hosts, the limits of realms, and its size where
// partitionPolicy depends on it. Elsewhere the size is left out, so that scaling is no new snapshot.
// An egress that routers would refuse is left out, which allows no host, and is the error.
func clusterDocument(info ClusterInfo) ([]byte, error) {
	spec := map[string]any{}
	header := separator
	if info.Cluster.Spec.PartitionPolicy == v1alpha1.PartitionMajority {
		spec["replicas"], spec["partitionPolicy"] = info.Routers, v1alpha1.PartitionMajority
		header += scaling.SerialLine(info.RoutersSerial)
	}
	invalid := checkEgress(info.Cluster)
	if egress := info.Cluster.Spec.Egress; egress != nil && invalid == nil {
		spec["egress"] = egress
	}
	if limits := info.Cluster.Spec.RealmLimits; len(limits) > 0 && invalid == nil && supportsRealmLimits(info) {
		spec["realmLimits"] = limits
	}
	if len(spec) == 0 {
		return nil, invalid
	}
	body, err := encode(info.Cluster, v1alpha1.KindWampCluster, spec)
	return append([]byte(header), body...), cmp.Or(invalid, err)
}

// separator is the line before every document. No line in a document is like it: those of strings
// are indented.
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
	namespaces map[string]string // of the realms, by spec.realm
}

func newWritten(documents int) written {
	return written{documents: make(map[ObjectKey]string, documents), references: map[ObjectKey][]reference{}, namespaces: map[string]string{}}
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
	parts := bytes.Split(append([]byte("\n"), optional.Reveal(content)...), []byte("\n"+separator))
	out := newWritten(len(parts))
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
			out.namespaces[realm.Spec.Realm] = realm.Namespace
		case key.Kind == v1alpha1.KindWampProcedure && yaml.Unmarshal(body, procedure) == nil:
			out.refer(key, targetReferences(procedure.Namespace, serviceTargets(procedure)))
		}
	}
	return out
}
