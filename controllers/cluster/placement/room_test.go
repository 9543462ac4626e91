package placement

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fakeAPI is a fake API server that serves the given pods and quotas, and allows no dry run.
type fakeAPI struct {
	client.Reader
	pods   []corev1.Pod
	quotas []corev1.ResourceQuota
	// namespaced makes listing pods fail with Forbidden, as for an operator without a ClusterRole.
	namespaced bool
	// largest, if set, receives the largest number of pods in one response.
	largest *int
}

func (fakeAPI) Create(context.Context, client.Object, ...client.CreateOption) error {
	return apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no right"))
}

func setWith(spec corev1.PodSpec) *appsv1.StatefulSet {
	spec.NodeName = ""
	return &appsv1.StatefulSet{Spec: appsv1.StatefulSetSpec{Template: corev1.PodTemplateSpec{Spec: spec}}}
}

func (l fakeAPI) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	pods, wantsPods := list.(*corev1.PodList)
	if !wantsPods {
		list.(*corev1.ResourceQuotaList).Items = l.quotas
		return nil
	}
	if l.namespaced {
		return apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no ClusterRole"))
	}
	request := new(client.ListOptions).ApplyOptions(options)
	first, _ := strconv.Atoi(request.Continue)
	for i := first; i < len(l.pods) && pods.Continue == ""; i++ {
		pod := l.pods[i]
		if request.FieldSelector.Matches(fields.Set{
			"spec.nodeName": pod.Spec.NodeName, "status.phase": string(pod.Status.Phase), "status.nominatedNodeName": pod.Status.NominatedNodeName,
		}) {
			pods.Items = append(pods.Items, pod)
		}
		// The API server ignores the limit for resource version 0.
		if request.Limit > 0 && len(pods.Items) == int(request.Limit) && request.AsListOptions().ResourceVersion != "0" {
			pods.Continue = strconv.Itoa(i + 1)
		}
	}
	if l.largest != nil {
		*l.largest = max(*l.largest, len(pods.Items))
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
			Name:   "team",
			Spec:   corev1.ResourceQuotaSpec{Hard: amount(name, hard), Scopes: scopes},
			Status: corev1.ResourceQuotaStatus{Used: amount(name, used)},
		}}
	}
	alone := func(p *corev1.Pod) {
		p.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{LabelSelector: &metav1.LabelSelector{}}},
		}}
	}
	target := nodesOf("c")["c"]
	target.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), corev1.ResourcePods: resource.MustParse("2")}
	risk := &Risk{PodToEvict: &pod("a", "1")[0], Targets: []*corev1.Node{target}}
	for name, test := range map[string]struct {
		api  fakeAPI
		want string
	}{
		"just enough CPU":           {fakeAPI{pods: pod("c", "1")}, ""},
		"too little CPU":            {fakeAPI{pods: pod("c", "1001m")}, "make room on node c"},
		"too many pods":             {fakeAPI{pods: append(pod("c", "0"), pod("c", "0")...)}, "make room"},
		"a pod that has ended":      {fakeAPI{pods: pod("c", "2", func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded })}, ""},
		"a waiting pod":             {fakeAPI{pods: pod("", "3")}, ""},
		"a nominated pod":           {fakeAPI{pods: pod("", "2", func(p *corev1.Pod) { p.Status.NominatedNodeName = "c" })}, "make room"},
		"a pod with anti-affinity":  {fakeAPI{pods: pod("c", "0", alone)}, "make room"},
		"a quota with room":         {fakeAPI{quotas: quota("pods", "3", "4")}, ""},
		"a full quota":              {fakeAPI{quotas: quota("requests.cpu", "3", "3500m")}, "requests.cpu"},
		"a quota for other pods":    {fakeAPI{quotas: quota("pods", "0", "0", corev1.ResourceQuotaScopeBestEffort)}, ""},
		"listing pods is forbidden": {fakeAPI{namespaced: true}, "may not list"},
	} {
		got, err := CheckCapacity(t.Context(), test.api, setWith(risk.PodToEvict.Spec), risk)
		if err != nil || !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: CheckCapacity = %q, %v; want %q", name, got, err, test.want)
		}
	}
}
