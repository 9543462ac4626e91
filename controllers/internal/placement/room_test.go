package placement

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// lists is an API server that has some pods and quotas.
type lists struct {
	client.Reader
	pods   []corev1.Pod
	quotas []corev1.ResourceQuota
	// namespaced forbids lists of all namespaces.
	namespaced bool
}

func (l lists) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	pods, wantsPods := list.(*corev1.PodList)
	if !wantsPods {
		list.(*corev1.ResourceQuotaList).Items = l.quotas
		return nil
	}
	if l.namespaced {
		return apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no ClusterRole"))
	}
	node, _ := new(client.ListOptions).ApplyOptions(options).FieldSelector.RequiresExactMatch("spec.nodeName")
	for _, pod := range l.pods {
		if pod.Spec.NodeName == node {
			pods.Items = append(pods.Items, pod)
		}
	}
	return nil
}

func TestFindRoom(t *testing.T) {
	amount := func(name corev1.ResourceName, value string) corev1.ResourceList {
		return corev1.ResourceList{name: resource.MustParse(value)}
	}
	pod := func(node, cpu string, changes ...func(*corev1.Pod)) []corev1.Pod {
		p := corev1.Pod{Spec: corev1.PodSpec{
			NodeName:   node,
			Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: amount(corev1.ResourceCPU, cpu)}}},
		}}
		for _, change := range changes {
			change(&p)
		}
		return []corev1.Pod{p}
	}
	quota := func(name corev1.ResourceName, used, hard string, scopes ...corev1.ResourceQuotaScope) []corev1.ResourceQuota {
		return []corev1.ResourceQuota{{
			ObjectMeta: metav1.ObjectMeta{Name: "team"},
			Spec:       corev1.ResourceQuotaSpec{Hard: amount(name, hard), Scopes: scopes},
			Status:     corev1.ResourceQuotaStatus{Used: amount(name, used)},
		}}
	}
	alone := func(p *corev1.Pod) {
		p.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{LabelSelector: &metav1.LabelSelector{}}},
		}}
	}
	target := nodesOf("c")["c"]
	target.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), corev1.ResourcePods: resource.MustParse("2")}
	risk := &Risk{Move: &pod("a", "1")[0], Targets: []*corev1.Node{target}}
	for name, test := range map[string]struct {
		api  lists
		want string
	}{
		"just enough CPU":        {lists{pods: pod("c", "1")}, ""},
		"too little CPU":         {lists{pods: pod("c", "1001m")}, "make room on node c"},
		"too many pods":          {lists{pods: append(pod("c", "0"), pod("c", "0")...)}, "make room"},
		"a pod that has ended":   {lists{pods: pod("c", "2", func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded })}, ""},
		"a waiting pod":          {lists{pods: pod("", "3")}, ""},
		"a nominated pod":        {lists{pods: pod("", "2", func(p *corev1.Pod) { p.Status.NominatedNodeName = "c" })}, "make room"},
		"a pod that runs alone":  {lists{pods: pod("c", "0", alone)}, "make room"},
		"a quota with room":      {lists{quotas: quota("pods", "3", "4")}, ""},
		"a full quota":           {lists{quotas: quota("requests.cpu", "3", "3500m")}, "requests.cpu"},
		"a quota for other pods": {lists{quotas: quota("pods", "0", "0", corev1.ResourceQuotaScopeBestEffort)}, ""},
		"no right to all pods":   {lists{namespaced: true}, "may not list"},
	} {
		got, err := FindRoom(t.Context(), test.api, risk)
		if err != nil || !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, test.want)
		}
	}
}
