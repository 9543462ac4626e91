package snapshot

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/grants"
)

// MaxBytes is how large a part of a snapshot can be, and its credentials: a ConfigMap and a Secret hold
// 1 MiB, and their metadata needs a little of that.
const MaxBytes = 1<<20 - 16<<10

// Entry is what was decided about one object.
type Entry struct {
	UID        types.UID
	Generation int64
	Accepted   conditions.State
	// ResolvedRefs reports whether the Secrets of an accepted object exist and its hosts are allowed.
	ResolvedRefs conditions.State
	// DocumentHash stands for the object's document, and for the values in Secrets that it refers
	// to; empty when it is not accepted.
	DocumentHash string

	// Deprecated: Use DocumentHash.
	Document string
}

// Snapshot is what the routers of a cluster are told to serve. It is compiled first, and then
// resolved: Hash, Credentials and what is said of Secrets come with that.
type Snapshot struct {
	// Hash is what the routers report when they serve it.
	Hash string
	// Content is the file of realms and procedures, a sequence of YAML documents; Credentials
	// that of the Secrets. Nothing of Credentials may stand anywhere but in a Secret.
	Content, Credentials []byte
	// Entries has every object that refers to the cluster, accepted or not.
	Entries map[ObjectKey]Entry
	// Parts is Content as it is published, cut where it is larger than MaxBytes; PartHashes are those of
	// each by itself.
	Parts      [][]byte
	PartHashes []string
	// Realms and Procedures count the accepted ones.
	Realms, Procedures int

	written
	values map[place][sha256.Size]byte
	items  []*item // in the order of Content

	cluster         types.NamespacedName
	clusterDocument []byte
	egress          *v1alpha1.Egress
	egressErr       error // why egress is not in clusterDocument
}

// item is an accepted realm or procedure.
type item struct {
	document
	key     ObjectKey
	realm   string
	created time.Time
}

// TooLarge reports whether the snapshot does not fit into so many ConfigMaps as there can be, or its
// credentials not into a Secret.
func (s *Snapshot) TooLarge() bool {
	return !v1alpha1.SnapshotFits(s.Parts, MaxBytes) || len(s.Credentials) > MaxBytes
}

// Compiler compiles the snapshots of one cluster. It remembers the documents of objects that did
// not change since the last time; apart from that, Compile is a pure function.
type Compiler struct {
	documents map[types.UID]document
}

// Compile decides about every realm and procedure that refers to the cluster and puts the
// accepted ones into a snapshot: the cluster where it matters, realms, then procedures, each by
// namespace and name. The snapshot has still to be resolved.
func (c *Compiler) Compile(info ClusterInfo, realms []v1alpha1.WampRealm, procedures []v1alpha1.WampProcedure) *Snapshot {
	s := &Snapshot{
		Entries: make(map[ObjectKey]Entry, len(realms)+len(procedures)),
		cluster: client.ObjectKeyFromObject(info.Cluster), egress: info.Cluster.Spec.Egress,
	}
	s.clusterDocument, s.egressErr = clusterDocument(info)
	kept := make(map[types.UID]document, len(realms)+len(procedures))
	add := func(object client.Object, kind, realm string, decision conditions.State, ungranted []string) bool {
		o := &item{key: ObjectKey{kind, client.ObjectKeyFromObject(object)}, realm: realm, created: object.GetCreationTimestamp().Time}
		if decision.IsTrue() {
			d, known := c.documents[object.GetUID()]
			if !known || d.generation != object.GetGeneration() || !slices.Equal(d.ungranted, ungranted) {
				d = newDocument(object, kind)
				d.ungranted = ungranted
			}
			kept[object.GetUID()], o.document, decision = d, d, d.decision
			if err := checkSupported(info.Unsupported, object, o); err != nil && decision.IsTrue() {
				decision = refusal(ReasonUnsupported, err)
			}
		}
		s.Entries[o.key] = Entry{UID: object.GetUID(), Generation: object.GetGeneration(), Accepted: decision}
		if decision.IsTrue() {
			s.items = append(s.items, o)
		}
		return decision.IsTrue()
	}

	// Conflicts are decided first, so that a mistake in a realm does not pass its name to another namespace.
	declared, owners := decideRealms(info, realms)
	served := make(map[string]*v1alpha1.WampRealm, len(realms))
	for _, realm := range byName(realms) {
		granted, missing := grants.Apply(realm, owners)
		var ungranted []string
		for _, err := range missing {
			ungranted = append(ungranted, fmt.Sprintf("The realm is served only in part: %v.", err))
		}
		if add(granted, v1alpha1.KindWampRealm, realm.Spec.Realm, declared[realm], ungranted) {
			served[realm.Spec.Realm] = realm
		}
	}
	sorted := byName(procedures)
	decisions := decideProcedures(info, sorted, served)
	for _, procedure := range sorted {
		add(procedure, v1alpha1.KindWampProcedure, procedure.Spec.Realm, decisions[procedure], nil)
	}
	c.documents = kept
	s.fitContent()
	s.fitSecrets()
	return s
}

func byName[T any, P interface {
	*T
	client.Object
}](objects []T) []P {
	sorted := make([]P, len(objects))
	for i := range objects {
		sorted[i] = &objects[i]
	}
	slices.SortFunc(sorted, func(a, b P) int { return compareName(a, b) })
	return sorted
}

// decide replaces the decision on an object.
func (s *Snapshot) decide(o *item, decision conditions.State) {
	entry := s.Entries[o.key]
	s.Entries[o.key] = Entry{UID: entry.UID, Generation: entry.Generation, Accepted: decision}
}

// assemble sets everything that follows from the items without their Secrets.
func (s *Snapshot) assemble() {
	s.written = newWritten(len(s.items))
	s.Realms, s.PartHashes = 0, nil
	for _, o := range s.items {
		s.documents[o.key] = o.hash
		s.refer(o.key, o.references)
		if o.key.Kind == v1alpha1.KindWampRealm {
			s.Realms++
			s.namespaces[o.realm] = o.key.Namespace
		}
	}
	s.Procedures = len(s.items) - s.Realms
	s.Content = s.contentOf(s.items)
	s.Parts = v1alpha1.SplitSnapshot(s.Content, MaxBytes)
	for i, part := range s.Parts {
		s.PartHashes = append(s.PartHashes, v1alpha1.HashDocuments(map[string][]byte{v1alpha1.SnapshotFileName(i): part}))
	}
}

func (s *Snapshot) contentOf(items []*item) []byte {
	pieces := [][]byte{[]byte(v1alpha1.SnapshotHeader + "\n"), s.clusterDocument}
	for _, o := range items {
		pieces = append(pieces, o.content)
	}
	return bytes.Join(pieces, nil)
}

// hashOf is the hash that a router reports when it serves these files; credentials are nil where
// there is no such file.
func hashOf(parts [][]byte, credentials []byte) string {
	files := make(map[string][]byte, len(parts)+1)
	for i, part := range parts {
		files[v1alpha1.SnapshotFileName(i)] = part
	}
	if credentials != nil {
		files[resource.CredentialsFile] = credentials
	}
	return v1alpha1.HashDocuments(files)
}

// decideRealms also returns the owner of each realm name.
func decideRealms(info ClusterInfo, realms []v1alpha1.WampRealm) (map[*v1alpha1.WampRealm]conditions.State, map[string]*v1alpha1.WampRealm) {
	decisions := make(map[*v1alpha1.WampRealm]conditions.State, len(realms))
	oldest := make(map[string]*v1alpha1.WampRealm, len(realms))
	for i := range realms {
		realm := &realms[i]
		decision := info.Admits(realm.Namespace)
		decisions[realm] = decision
		if !decision.IsTrue() {
			continue
		}
		if first := oldest[realm.Spec.Realm]; first == nil || compareAge(realm, first) < 0 {
			oldest[realm.Spec.Realm] = realm
		}
	}
	for realm, decision := range decisions {
		if !decision.IsTrue() {
			continue
		}
		if first := oldest[realm.Spec.Realm]; first != realm {
			decisions[realm] = conflict(v1alpha1.KindWampRealm, first, fmt.Sprintf("the realm %q", realm.Spec.Realm))
		} else if former, served := info.RealmNamespaces[realm.Spec.Realm]; served && former != realm.Namespace {
			decisions[realm] = stillServed(realm.Spec.Realm, former)
		}
	}
	return decisions, oldest
}

func decideProcedures(info ClusterInfo, procedures []*v1alpha1.WampProcedure, realms map[string]*v1alpha1.WampRealm) map[*v1alpha1.WampProcedure]conditions.State {
	decisions := make(map[*v1alpha1.WampProcedure]conditions.State, len(procedures))
	oldest := make(map[ProcedureKey]*v1alpha1.WampProcedure, len(procedures))
	for _, p := range procedures {
		decision := info.Admits(p.Namespace)
		switch realm := realms[p.Spec.Realm]; {
		case !decision.IsTrue():
		case realm == nil:
			decision = realmNotDeclared(p.Spec.Realm, client.ObjectKeyFromObject(info.Cluster))
		case p.Spec.HTTP != nil && p.Namespace != realm.Namespace:
			decision = serviceOfOtherNamespace(realm)
		default:
			if err := realm.CheckProcedureNamespace(p.Namespace); err != nil {
				decision = refusal(ReasonNamespaceNotAllowed, err)
			}
		}
		decisions[p] = decision
		key := ProcedureKeyOf(p)
		if first := oldest[key]; decision.IsTrue() && (first == nil || compareAge(p, first) < 0) {
			oldest[key] = p
		}
	}
	for p, decision := range decisions {
		if first := oldest[ProcedureKeyOf(p)]; decision.IsTrue() && first != p {
			decisions[p] = conflict(v1alpha1.KindWampProcedure, first,
				fmt.Sprintf("the procedure %s (match: %s) of the realm %q", p.Spec.URI, ProcedureKeyOf(p).Match, p.Spec.Realm))
		}
	}
	return decisions
}
