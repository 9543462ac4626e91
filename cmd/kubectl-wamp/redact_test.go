package main

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

func TestReportRedactsRequests(t *testing.T) {
	t.Parallel()
	target := v1alpha1.HTTPTarget{URL: "https://a.test/" + password + "?key=" + password, Headers: []v1alpha1.HTTPHeader{{Name: "X-Key", Value: password}}}
	cluster := v1alpha1.ClusterReference{Name: "demo"}
	realm := v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{ClusterRef: cluster, Realm: "r", Webhooks: []v1alpha1.Webhook{{Name: "h", URI: "t", HTTPTarget: target}}}}
	realm.Name, realm.Annotations = "r", map[string]string{"kapp.k14s.io/original": `{"url":"` + target.URL + `"}`}
	compiled := new(snapshot.Compiler).Compile(snapshot.ClusterInfo{Cluster: &v1alpha1.WampCluster{}}, []v1alpha1.WampRealm{realm}, nil, nil)

	a := &archive{files: map[string][]byte{}}
	a.addObject("WampRealm", &realm)
	a.addObject("WampProcedure", &v1alpha1.WampProcedure{Spec: v1alpha1.WampProcedureSpec{HTTP: &v1alpha1.HTTPService{HTTPTarget: target}}})
	a.addObject("ConfigMap", &corev1.ConfigMap{Data: map[string]string{"snapshot.yaml": string(compiled.Content), "other": "{" + password}})
	for _, kind := range []string{"wamprealm", "wampprocedure", "configmap"} {
		text := string(a.files["resources/"+kind+".yaml"])
		if strings.Contains(text, password) || !strings.Contains(text, "https://a.test/(removed)") || !strings.Contains(text, "X-Key") {
			t.Errorf("want the host and the header's name, and no secret:\n%s", text)
		}
	}
}

func TestReportRedactsAnnotationsOfTemplates(t *testing.T) {
	t.Parallel()
	pod := &corev1.Pod{}
	pod.Annotations = map[string]string{"agent.test/checks": `{"headers":{"Authorization":"` + password + `"}}`, "team": "billing"}
	cluster := &v1alpha1.WampCluster{}
	cluster.Spec.Pod.Annotations = pod.Annotations
	set := &appsv1.StatefulSet{}
	set.Spec.Template.Annotations = pod.Annotations

	a := &archive{files: map[string][]byte{}}
	a.addObject("Pod", pod)
	a.addObject("WampCluster", cluster)
	a.addObject("StatefulSet", set)
	for _, kind := range []string{"pod", "wampcluster", "statefulset"} {
		text := string(a.files["resources/"+kind+".yaml"])
		if strings.Contains(text, password) || !strings.Contains(text, "billing") {
			t.Errorf("%s: want the team, and no secret:\n%s", kind, text)
		}
	}
}
