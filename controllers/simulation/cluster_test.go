package simulation

import (
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// editLabel is the pod label with the number of the edit that made the template.
const editLabel = "edit"

// cluster is the simulation's state of one WampCluster and its pods.
type cluster struct {
	name string
	spec v1alpha1.WampClusterSpec
	pods []*pod
	// stopped lists the pods that the operator has stopped.
	stopped []string
	// clientsWait is true from when a router becomes unready until its clients have found a ready one.
	clientsWait bool

	// These fields mirror the stored objects as of the last tick.
	status                   v1alpha1.WampClusterStatus
	set                      appsv1.StatefulSet
	snapshotHash, adminToken string
	// published is the spec of the WampCluster in the snapshot, or zero if the snapshot has none.
	published v1alpha1.WampClusterSpec

	observations
}

// addCluster creates a WampCluster.
func (sim *simulator) addCluster(name string, replicas int32, changes ...func(*v1alpha1.WampClusterSpec)) *cluster {
	defaulted := v1alpha1.WampCluster{Spec: v1alpha1.WampClusterSpec{Replicas: &replicas}}
	defaulted.Default()
	c := &cluster{name: name, spec: defaulted.Spec, observations: newObservations()}
	sim.clusters = append(sim.clusters, c)
	sim.edit(c, flaw{}, changes...)
	return c
}

// startCluster creates the WampCluster demo, and waits until it is ready.
func (sim *simulator) startCluster(replicas int32, changes ...func(*v1alpha1.WampClusterSpec)) *cluster {
	sim.t.Helper()
	c := sim.addCluster("demo", replicas, changes...)
	sim.awaitUpdate(c, time.Minute)
	return c
}

// edit gives a WampCluster a new pod template with the flaw f. The zero flaw yields a template that can start.
func (sim *simulator) edit(c *cluster, f flaw, changes ...func(*v1alpha1.WampClusterSpec)) {
	sim.edits++
	number := strconv.Itoa(sim.edits)
	sim.flaws[number] = f
	spec := c.spec.DeepCopy()
	spec.Pod.Labels = map[string]string{editLabel: number}
	for _, change := range changes {
		change(spec)
	}
	sim.setSpec(c, *spec)
}

func (sim *simulator) setSpec(c *cluster, spec v1alpha1.WampClusterSpec) {
	sim.disturb("%s gets edit %s with the flaw %q", c.name, spec.Pod.Labels[editLabel], sim.flawOf(spec.Pod.Labels).name)
	c.spec = spec
	c.progressAt = time.Now()
	sim.replace(key{"wampclusters", c.name}, "spec", spec)
}

// readObjects refreshes the fields of c that mirror stored objects.
func (sim *simulator) readObjects(c *cluster) {
	before := c.summary()
	c.status = decode[v1alpha1.WampCluster](sim.objects[key{"wampclusters", c.name}]).Status
	if after := c.summary(); after != before {
		sim.note("%s: %s", c.name, after)
	}
	c.set = decode[appsv1.StatefulSet](sim.objects[key{"statefulsets", c.name}])
	c.adminToken = string(sim.secret(resource.AdminSecretName(c.name))[resource.AdminToken])
	snapshot := decode[corev1.ConfigMap](sim.objects[key{"configmaps", resource.SnapshotName(c.name, 0)}])
	hash := v1alpha1.HashDocuments(map[string][]byte{
		resource.SnapshotFile:    []byte(snapshot.Data[resource.SnapshotFile]),
		resource.CredentialsFile: sim.secret(resource.CredentialsName(c.name))[resource.CredentialsFile],
	})
	if hash != c.snapshotHash {
		c.snapshotHash = hash
		c.published = clusterSpecIn(snapshot.Data[resource.SnapshotFile])
	}
}

// clusterSpecIn returns the spec of the WampCluster in a snapshot, or zero if it has none.
func clusterSpecIn(snapshot string) v1alpha1.WampClusterSpec {
	for document := range strings.SplitSeq(snapshot, "\n---\n") {
		var found v1alpha1.WampCluster
		if yaml.Unmarshal([]byte(document), &found) == nil && found.Kind == v1alpha1.KindWampCluster {
			return found.Spec
		}
	}
	return v1alpha1.WampClusterSpec{}
}

// needsMajority reports whether the routers follow Majority. They take the snapshot literally.
func (c *cluster) needsMajority() bool {
	return c.published.PartitionPolicy == v1alpha1.PartitionMajority
}

func (sim *simulator) secret(name string) map[string][]byte {
	return decode[corev1.Secret](sim.objects[key{"secrets", name}]).Data
}

func (c *cluster) summary() string {
	progressing := c.condition(v1alpha1.ConditionProgressing)
	stalled := c.condition(v1alpha1.ConditionStalled)
	return strconv.Itoa(int(c.status.ReadyReplicas)) + " ready; Stalled " + stalled.Reason + "; " + progressing.Reason + ": " + progressing.Message
}

// condition returns a condition of the stored status, or the zero value.
func (c *cluster) condition(kind string) metav1.Condition {
	if found := meta.FindStatusCondition(c.status.Conditions, kind); found != nil {
		return *found
	}
	return metav1.Condition{}
}

func (c *cluster) is(kind string) bool { return c.condition(kind).Status == metav1.ConditionTrue }

func (c *cluster) pod(name string) *pod {
	if at := slices.IndexFunc(c.pods, func(p *pod) bool { return p.name == name }); at >= 0 {
		return c.pods[at]
	}
	return nil
}

func (c *cluster) readyPods() (count int) {
	for _, p := range c.pods {
		if p.ready {
			count++
		}
	}
	return count
}

// isUpdated reports whether all routers have the latest edit, and have been ready with it.
func (c *cluster) isUpdated() bool {
	behind := func(p *pod) bool { return !p.hasServed || p.template.Labels[editLabel] != c.spec.Pod.Labels[editLabel] }
	return len(c.pods) == int(*c.spec.Replicas) && !slices.ContainsFunc(c.pods, behind)
}

// awaitUpdate waits until all routers are ready with the latest edit, and the status says so.
func (sim *simulator) awaitUpdate(c *cluster, limit time.Duration) {
	sim.t.Helper()
	sim.await("all routers are ready with the latest edit", limit, func() bool {
		return c.isUpdated() && c.readyPods() == len(c.pods) && c.is(v1alpha1.ConditionReady)
	})
}

// awaitReason waits until a condition has a reason.
func (sim *simulator) awaitReason(c *cluster, kind, reason string, limit time.Duration) {
	sim.t.Helper()
	sim.await(kind+" has the reason "+reason, limit, func() bool { return c.condition(kind).Reason == reason })
}
