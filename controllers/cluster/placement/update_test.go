package placement

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
)

// UpdateObstacle reports whether the nodes and quotas have room for a router's replacement. The router and another pod each use
// one of node a's two CPUs. Node b also has two CPUs.
func TestUpdateObstacle(t *testing.T) {
	pod := func(node, cpu string) corev1.Pod {
		requests := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu)}
		p := corev1.Pod{Spec: corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: requests}}}}}
		if node == "" {
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Reason: corev1.PodReasonUnschedulable}}
		}
		return p
	}
	quota := func(used, hard string) []corev1.ResourceQuota {
		return []corev1.ResourceQuota{{
			Name:   "team",
			Spec:   corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(hard)}},
			Status: corev1.ResourceQuotaStatus{Used: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(used)}},
		}}
	}
	nodes := nodesOf("a b")
	for _, node := range nodes {
		node.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), corev1.ResourcePods: resource.MustParse("9")}
	}
	router := pod("a", "1")
	router.UID = types.UID("router")
	minor := pod("", "1")
	minor.Spec.Priority = new(int32(-1))
	untried := pod("", "1")
	untried.Status.Conditions = nil
	claiming := pod("", "1")
	claiming.Spec.Volumes = []corev1.Volume{{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}}
	full := pod("b", "2")
	for name, test := range map[string]struct {
		pods   []corev1.Pod
		quotas []corev1.ResourceQuota
		// next and class are the CPU request and the priority class of the router's replacement pod.
		next, class string
		want        string
	}{
		"full nodes":                             {pods: []corev1.Pod{full}, next: "1"},
		"full nodes, a larger pod":               {pods: []corev1.Pod{full}, next: "2"},
		"a pending pod would take the room":      {pods: []corev1.Pod{full, pod("", "500m")}, next: "1", want: "would take the place"},
		"the last of many pending pods competes": {pods: append(slices.Repeat([]corev1.Pod{untried}, 9000), full, pod("", "1")), next: "1", want: "would take the place"},
		"replacement and pending pod both fit":   {pods: []corev1.Pod{full, pod("", "500m")}, next: "500m"},
		"another node has room":                  {pods: []corev1.Pod{pod("b", "1"), pod("", "1")}, next: "1"},
		"a pending pod is too large":             {pods: []corev1.Pod{full, pod("", "2")}, next: "1"},
		"a pending pod has a lower priority":     {pods: []corev1.Pod{full, minor}, next: "1"},
		"no scheduler has tried a pending pod":   {pods: []corev1.Pod{full, untried}, next: "1"},
		"a pending pod may lack its volume":      {pods: []corev1.Pod{full, claiming}, next: "1"},
		"the replacement has a priority class":   {pods: []corev1.Pod{full, pod("", "1")}, next: "1", class: "high"},
		"a full quota":                           {quotas: quota("3", "3"), next: "1"},
		"an exceeded quota":                      {quotas: quota("3", "2"), next: "1", want: "raise the quota"},
		"the update frees enough quota":          {quotas: quota("2500m", "2"), next: "100m"},
		"the update frees too little quota":      {quotas: quota("3", "2"), next: "100m", want: "raise the quota"},
	} {
		api := fakeAPI{pods: append(test.pods, router, pod("a", "1")), quotas: test.quotas, largest: new(0)}
		next := pod("", test.next).Spec
		next.PriorityClassName = test.class
		obstacle, err := UpdateObstacle(t.Context(), api, setWith(next), &router, nodes)
		if *api.largest > pageSize {
			t.Errorf("%s: one response had %d pods, want at most %d", name, *api.largest, pageSize)
		}
		got := obstacle.Message
		if err != nil || !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: UpdateObstacle = %q, %v; want %q", name, got, err, test.want)
		}
	}
}
