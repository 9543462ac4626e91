package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestJobHasThePullSecretsOfTheRouters(t *testing.T) {
	type secrets = []corev1.LocalObjectReference
	for name, test := range map[string]struct{ spec, pod, want secrets }{
		"the routers have the operator's default Secret": {nil, secrets{{Name: "a"}}, secrets{{Name: "a"}}},
		"the Secrets differ during an update":            {secrets{{Name: "a"}, {Name: "b"}}, secrets{{Name: "a"}}, secrets{{Name: "a"}, {Name: "b"}}},
	} {
		d := &realmAccess{
			cluster: &v1alpha1.WampCluster{Spec: v1alpha1.WampClusterSpec{ImagePullSecrets: test.spec}},
			routers: []corev1.Pod{{Spec: corev1.PodSpec{ImagePullSecrets: test.pod}}},
		}
		if got := d.job("", nil, time.Second, false).Spec.Template.Spec.ImagePullSecrets; !slices.Equal(got, test.want) {
			t.Errorf("%s: the Job has %v, want %v", name, got, test.want)
		}
	}
}

func TestJobRefusesAnAuthIDWithoutAMethod(t *testing.T) {
	d := &realmAccess{cluster: &v1alpha1.WampCluster{}}
	d.target.AuthID = "typo"
	_, flags, err := d.credentialFiles(t.Context())
	if err == nil || !strings.Contains(err.Error(), "--authid needs a --method") {
		t.Errorf("the Job gets %q, with the error %v; want the error \"--authid needs a --method\"", flags, err)
	}
}
