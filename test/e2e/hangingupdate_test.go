package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// A WampCluster has no field for volumes, so these patches change its StatefulSet. The operator keeps fields that other
// managers own, and rolls out any new template.
const (
	addMissingVolume = `{"spec":{"template":{"spec":{
		"volumes":[{"name":"missing","configMap":{"name":"missing"}}],
		"containers":[{"name":"router","volumeMounts":[{"name":"missing","mountPath":"/missing"}]}]}}}}`
	removeMissingVolume = `{"spec":{"template":{"spec":{
		"volumes":[{"name":"missing","$patch":"delete"}],
		"containers":[{"name":"router","volumeMounts":[{"mountPath":"/missing","$patch":"delete"}]}]}}}}`
)

// updateHangs updates the routers to a template whose pod stays in ContainerCreating, and kills the two old routers. Both
// must come back in their pods. A revert then replaces only the new pod.
func updateHangs(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("A new pod cannot mount a volume, and the other two routers are killed")
	s.awaitHealthy(t, ctx, 3, time.Minute)
	s.kubectl(t, ctx, "patch", "statefulset", s.cluster, "-p", addMissingVolume)
	hasVolume := func(p corev1.Pod) bool {
		return slices.ContainsFunc(p.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == "missing" })
	}
	s.eventually(t, ctx, 2*time.Minute, "a pod with the missing volume", func() (bool, string) {
		return slices.ContainsFunc(s.pods(t, ctx), hasVolume), "no pod has that volume"
	})
	old := slices.DeleteFunc(s.pods(t, ctx), hasVolume)
	if len(old) != 2 {
		t.Fatalf("the update has left %d old pods, want 2", len(old))
	}

	for i := range old {
		s.kill(t, ctx, s.namespace, old[i].Name)
	}
	s.eventually(t, ctx, 3*time.Minute, "both old routers, restarted and ready", func() (bool, string) {
		for i := range old {
			now := s.samePod(t, ctx, &old[i])
			if restartsOf(now) == restartsOf(&old[i]) || !ready(now) {
				return false, fmt.Sprintf("%s has %d restarts, and is ready: %t", now.Name, restartsOf(now), ready(now))
			}
		}
		return true, ""
	})

	s.kubectl(t, ctx, "patch", "statefulset", s.cluster, "-p", removeMissingVolume)
	s.awaitHealthy(t, ctx, 3, 2*time.Minute)
	for i := range old {
		s.samePod(t, ctx, &old[i])
	}
	s.awaitDemoCallees(t, ctx)
}

// samePod returns the present state of a pod, and ends the test if the pod has been deleted.
func (s *testCluster) samePod(t *testing.T, ctx context.Context, before *corev1.Pod) *corev1.Pod {
	t.Helper()
	pods := s.pods(t, ctx)
	at := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.UID == before.UID })
	if at < 0 {
		t.Fatalf("pod %s has been deleted, want it kept while the new template is unproven", before.Name)
	}
	return &pods[at]
}

func restartsOf(pod *corev1.Pod) (restarts int32) {
	for _, c := range pod.Status.ContainerStatuses {
		restarts += c.RestartCount
	}
	return restarts
}
