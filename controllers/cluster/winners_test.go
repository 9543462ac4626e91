package cluster

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// storedWinners is the content of winners.json. All releases since 0.5.0 store this form.
const storedWinners = `[` +
	`{"kind":"WampRealm","namespace":"apps","name":"realm-a","realm":"shop","created":"2026-01-01T00:00:01Z","uid":"realm-a","clusterUID":"first"},` +
	`{"kind":"WampProcedure","namespace":"apps","name":"add-a","realm":"shop","created":"2026-01-01T00:00:03Z","uid":"add-a","clusterUID":"first"},` +
	`{"kind":"WampService","namespace":"apps","name":"billing-a","realm":"shop","created":"2026-01-01T00:00:05Z","uid":"billing-a","clusterUID":"first"}]`

// compileRivals compiles the named pairs of conflicting objects, which were created in the order of the arguments, for a
// WampCluster with the given UID. It returns the snapshot and the new record of winners.
func compileRivals(t *testing.T, clusterUID types.UID, stored string, realmNames, procedureNames, serviceNames []string) (*snapshot.Snapshot, string) {
	t.Helper()
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	if stored != "" { // a restore creates the objects anew
		created = created.AddDate(0, 1, 0)
	}
	cluster := &v1alpha1.WampCluster{Namespace: "apps", Name: "demo", UID: clusterUID, CreationTimestamp: metav1.NewTime(created)}
	next := func(name string) metav1.ObjectMeta {
		created = created.Add(time.Second)
		return metav1.ObjectMeta{Namespace: "apps", Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(created)}
	}
	ref := v1alpha1.ClusterReference{Name: "demo"}
	var realms []v1alpha1.WampRealm
	for _, name := range realmNames {
		realms = append(realms, v1alpha1.WampRealm{ObjectMeta: next(name), Spec: v1alpha1.WampRealmSpec{ClusterRef: ref, Realm: "shop"}})
	}
	var procedures []v1alpha1.WampProcedure
	for _, name := range procedureNames {
		spec := v1alpha1.WampProcedureSpec{ClusterRef: ref, Realm: "shop", URI: "add"}
		procedures = append(procedures, v1alpha1.WampProcedure{ObjectMeta: next(name), Spec: spec})
	}
	var services []v1alpha1.WampService
	for _, name := range serviceNames {
		spec := v1alpha1.WampServiceSpec{ClusterRef: ref, Realm: "shop", Procedures: []v1alpha1.ServiceProcedure{{URI: "pay"}}}
		services = append(services, v1alpha1.WampService{ObjectMeta: next(name), Spec: spec})
	}
	s := &scope{cluster: cluster, now: created, memory: &clusterState{}}
	s.memory.conflicts.record = parseWinners(stored)
	compiled := compileWithConflictWinners(s, snapshot.ClusterInfo{Cluster: cluster}, realms, procedures, services)
	record, err := s.memory.conflicts.record.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return compiled, record
}

// The previous release reads the record after a rollback.
func TestWinnersAreRecordedInTheStoredForm(t *testing.T) {
	_, record := compileRivals(t, "first", "", []string{"realm-a", "realm-b"}, []string{"add-a", "add-b"}, []string{"billing-a", "billing-b"})
	if record != storedWinners {
		t.Errorf("the record is\n%s\nwant\n%s", record, storedWinners)
	}
}

func TestStoredWinnersWinAfterARestoreInAnotherOrder(t *testing.T) {
	compiled, _ := compileRivals(t, "restored", storedWinners, []string{"realm-b", "realm-a"}, []string{"add-b", "add-a"}, []string{"billing-b", "billing-a"})
	for key, entry := range compiled.Entries {
		if want := strings.HasSuffix(key.Name, "-a"); entry.Accepted.IsTrue() != want {
			t.Errorf("%s: Accepted = %+v, want accepted = %t", key, entry.Accepted, want)
		}
	}
}

func TestNoRivalWinsARealmThatIsKeptForItsWinner(t *testing.T) {
	_, record := compileRivals(t, "restored", storedWinners, []string{"realm-b", "realm-c"}, nil, nil)
	if record != storedWinners {
		t.Errorf("the record is\n%s\nwant it unchanged", record)
	}
}
