package cluster

import (
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func TestOpensClientPort(t *testing.T) {
	for rules, want := range map[string]bool{
		`[]`:                           false,
		`[{}]`:                         true,
		`[{ports: [{protocol: TCP}]}]`: true,
		`[{ports: [{port: 8080}]}]`:    false,
		`[{ports: [{port: 9001}]}]`:    false,
		`[{ports: [{port: metrics}]}]`: false,
		`[{ports: [{port: 8080}]}, {ports: [{port: 9000}]}]`:   true,
		`[{ports: [{port: 8000, endPort: 9000}]}]`:             true,
		`[{ports: [{port: 8000, endPort: 8999}]}]`:             false,
		`[{ports: [{port: ` + resource.PortNameClient + `}]}]`: true,
	} {
		policy := &networkingv1.NetworkPolicy{}
		err := yaml.UnmarshalStrict([]byte(rules), &policy.Spec.Ingress)
		if err != nil {
			t.Fatal(err)
		}
		if got := opensClientPort(policy, 9000); got != want {
			t.Errorf("the rules %s open port 9000: got %t, want %t", rules, got, want)
		}
	}
}
