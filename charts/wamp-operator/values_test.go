package chart

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// effects describes the effect of each chart value. set is the value to test, with has other values that it requires, and text
// must then appear in object. A leading ! means that the text or the object must disappear instead.
var effects = map[string]struct{ set, with, object, text string }{
	"image.repository":                   {`"example.com/o"`, "", "Deployment wamp-operator", "image: example.com/o:"},
	"image.tag":                          {`"1.2.3"`, "", "Deployment wamp-operator", "wamp-operator:1.2.3"},
	"image.digest":                       {`"` + digest + `"`, "", "Deployment wamp-operator", "wamp-operator:0.17.0@" + digest},
	"image.pullPolicy":                   {`"Always"`, "", "Deployment wamp-operator", "imagePullPolicy: Always"},
	"router.image.repository":            {`"example.com/r"`, "", "Deployment wamp-operator", "--router-image=example.com/r:"},
	"router.image.tag":                   {`"1.2.3"`, "", "Deployment wamp-operator", "wamp-router:1.2.3"},
	"router.image.digest":                {`"` + digest + `"`, "", "Deployment wamp-operator", "wamp-router:0.17.0@" + digest},
	"router.imagePullSecrets":            {`["registry"]`, "", "Deployment wamp-operator", "--router-image-pull-secrets=registry"},
	"imagePullSecrets":                   {`["registry"]`, "", "Deployment wamp-operator", "imagePullSecrets:\n      - name: registry"},
	"watchNamespaces":                    {`["one"]`, "", "Deployment wamp-operator", "--watch-namespaces=one"},
	"logLevel":                           {`"debug"`, "", "Deployment wamp-operator", "--log-level=debug"},
	"crds.install":                       {`false`, "", "!CustomResourceDefinition wampclusters.wamp-operator.io", ""},
	"crds.keep":                          {`false`, "", "CustomResourceDefinition wampclusters.wamp-operator.io", "!helm.sh/resource-policy"},
	"serviceAccount.name":                {`"other"`, "", "Deployment wamp-operator", "serviceAccountName: other"},
	"serviceAccount.annotations":         {`{"a":"b"}`, "", "ServiceAccount wamp-operator", "annotations:\n    a: b"},
	"rbac.aggregate":                     {`false`, "", "!ClusterRole wamp-operator-edit", ""},
	"rbac.ownerReferencesEnforced":       {`true`, "", "ClusterRole wamp-operator-system:wamp-operator", "- statefulsets\n  verbs:\n  - delete"},
	"rbac.nodes":                         {`false`, "", "ClusterRole wamp-operator-system:wamp-operator", "!- nodes"},
	"rbac.updates":                       {`false`, "", "ClusterRole wamp-operator-system:wamp-operator", "!- poddisruptionbudgets\n  verbs:\n  - create\n  - delete"},
	"commonLabels":                       {`{"team":"a"}`, "", "ServiceAccount wamp-operator", "team: a"},
	"replicas":                           {`3`, "", "Deployment wamp-operator", "replicas: 3"},
	"podDisruptionBudget.enabled":        {`false`, "replicas=2", "!PodDisruptionBudget wamp-operator", ""},
	"resources":                          {`{"limits":{"cpu":"1"}}`, "", "Deployment wamp-operator", "cpu: \"1\""},
	"nodeSelector":                       {`{"disk":"ssd"}`, "", "Deployment wamp-operator", "nodeSelector:\n        disk: ssd"},
	"tolerations":                        {`[{"key":"a"},{"key":"b","effect":"","operator":""}]`, "", "Deployment wamp-operator", "tolerations:\n      - key: a"},
	"affinity":                           {`{"podAffinity":{}}`, "", "Deployment wamp-operator", "affinity:\n        podAffinity: {}"},
	"topologySpreadConstraints":          {`[{"maxSkew":2,"topologyKey":"zone","whenUnsatisfiable":"DoNotSchedule"}]`, "replicas=2", "Deployment wamp-operator", "topologyKey: zone"},
	"priorityClassName":                  {`"high"`, "", "Deployment wamp-operator", "priorityClassName: high"},
	"podLabels":                          {`{"team":"a"}`, "", "Deployment wamp-operator", "team: a"},
	"podAnnotations":                     {`{"b":"c"}`, "", "Deployment wamp-operator", "b: c"},
	"extraArgs":                          {`["--a=b"]`, "", "Deployment wamp-operator", "- --a=b"},
	"extraEnv":                           {`[{"name":"A","value":"b"}]`, "", "Deployment wamp-operator", "- name: A\n          value: b"},
	"probes.liveness":                    {`{"failureThreshold":7}`, "", "Deployment wamp-operator", "failureThreshold: 7"},
	"probes.readiness":                   {`{"failureThreshold":8}`, "", "Deployment wamp-operator", "failureThreshold: 8"},
	"networkPolicy.enabled":              {`false`, "", "!NetworkPolicy wamp-operator", ""},
	"networkPolicy.metricsFrom":          {`[{"podSelector":{}}]`, "", "NetworkPolicy wamp-operator", "podSelector: {}"},
	"metrics.enabled":                    {`false`, "", "!Service wamp-operator-metrics", ""},
	"metrics.port":                       {`9999`, "", "Deployment wamp-operator", "--metrics-bind-address=:9999"},
	"metrics.secure":                     {`false`, "", "!ClusterRole wamp-operator-metrics-reader", ""},
	"metrics.serviceMonitor.enabled":     {`true`, "", "ServiceMonitor wamp-operator", "scheme: https"},
	"metrics.serviceMonitor.labels":      {`{"a":"b"}`, "metrics.serviceMonitor.enabled=true", "ServiceMonitor wamp-operator", "a: b"},
	"metrics.serviceMonitor.interval":    {`"7s"`, "metrics.serviceMonitor.enabled=true", "ServiceMonitor wamp-operator", "interval: 7s"},
	"metrics.prometheusRule.enabled":     {`true`, "", "PrometheusRule wamp-operator", "alert: WampClusterDown"},
	"metrics.prometheusRule.labels":      {`{"a":"b"}`, "metrics.prometheusRule.enabled=true", "PrometheusRule wamp-operator", "a: b"},
	"metrics.prometheusRule.alertLabels": {`{"team":"a"}`, "metrics.prometheusRule.enabled=true", "PrometheusRule wamp-operator", "severity: critical\n        team: a"},
	"metrics.dashboard.enabled":          {`true`, "", "ConfigMap wamp-operator-dashboard", "wamp_router_calls_total"},
	"metrics.dashboard.labels":           {`{"a":"b"}`, "metrics.dashboard.enabled=true", "ConfigMap wamp-operator-dashboard", "a: b"},
	"metrics.dashboard.annotations":      {`{"a":"b"}`, "metrics.dashboard.enabled=true", "ConfigMap wamp-operator-dashboard", "a: b"},
	"scaler.enabled":                     {`true`, "", "Service wamp-operator-scaler", "port: 9443"},
	"scaler.port":                        {`9555`, "scaler.enabled=true", "Deployment wamp-operator", "--scaler-bind-address=:9555"},
	"scaler.from":                        {`[{"ipBlock":{"cidr":"10.0.0.0/8"}}]`, "scaler.enabled=true", "NetworkPolicy wamp-operator", "cidr: 10.0.0.0/8"},
	"scaler.tlsSecret":                   {`"certificate"`, "scaler.enabled=true", "Deployment wamp-operator", "secretName: certificate"},
	"scaler.clientCertificates":          {`true`, "scaler.enabled=true,scaler.tlsSecret=a", "Deployment wamp-operator", "--scaler-client-ca=/etc/wamp-operator/scaler/ca.crt"},
	"cluster.enabled":                    {`true`, "", "Job wamp-operator-cluster", "--configmap=wamp-operator-system/wamp-operator-cluster"},
	"cluster.name":                       {`"demo"`, "cluster.enabled=true", "ConfigMap wamp-operator-cluster", "name: demo"},
	"cluster.spec":                       {`{"replicas":5}`, "cluster.enabled=true", "ConfigMap wamp-operator-cluster", "replicas: 5"},
	"cluster.realms":                     {`{"r":{}}`, "cluster.enabled=true", "ConfigMap wamp-operator-cluster", "realm: r"},
	"cluster.procedures":                 {`{"p":{"uri":"com.p"}}`, "cluster.enabled=true", "ConfigMap wamp-operator-cluster", "uri: com.p"},
	"cluster.services":                   {`{"s":{"procedures":[{"uri":"com.s"}]}}`, "cluster.enabled=true", "ConfigMap wamp-operator-cluster", "kind: WampService"},
}

const digest = "sha256:0123456789012345678901234567890123456789012345678901234567890123"

// Every value in values.yaml has an entry in effects, and has that effect.
func TestEveryValue(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	data, err := os.ReadFile("values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var values map[string]any
	if err := yaml.Unmarshal(data, &values); err != nil {
		t.Fatal(err)
	}
	tested := map[string]bool{}
	leaves(values, "", func(path string) {
		for known := range effects {
			if path == known || strings.HasPrefix(path, known+".") {
				tested[known] = true
				return
			}
		}
		t.Errorf("%s is in values.yaml and not among the effects that are tested", path)
	})
	for _, path := range slices.Sorted(maps.Keys(effects)) {
		e := effects[path]
		if !tested[path] {
			t.Errorf("%s is not in values.yaml", path)
			continue
		}
		t.Run(path, func(t *testing.T) {
			var with []string
			if e.with != "" {
				with = []string{"--set", e.with}
			}
			without := text(t, strings.TrimPrefix(e.object, "!"), with...)
			have := text(t, strings.TrimPrefix(e.object, "!"), append(with, "--set-json", path+"="+e.set)...)
			switch {
			case strings.HasPrefix(e.object, "!"):
				if without == "" || have != "" {
					t.Errorf("%s: want the value to remove the object; without the value:\n%s\nwith the value:\n%s", e.object, without, have)
				}
			case strings.HasPrefix(e.text, "!"):
				if gone := e.text[1:]; !strings.Contains(without, gone) || strings.Contains(have, gone) {
					t.Errorf("want the value to remove %q, got:\n%s", gone, have)
				}
			case strings.Contains(without, e.text) || !strings.Contains(have, e.text):
				t.Errorf("want the value to add %q, got:\n%s", e.text, have)
			}
		})
	}
}

func leaves(values map[string]any, prefix string, visit func(string)) {
	for key, v := range values {
		if m, ok := v.(map[string]any); ok && len(m) > 0 {
			leaves(m, prefix+key+".", visit)
		} else {
			visit(prefix + key)
		}
	}
}

// text renders the chart and returns one object as YAML, or "" if the chart does not render it.
func text(t *testing.T, object string, flags ...string) string {
	t.Helper()
	if !strings.HasPrefix(object, "CustomResourceDefinition ") {
		flags = append([]string{"--set", "crds.install=false"}, flags...) // the CRDs take most of the rendering time
	}
	objects := renderWith(t, flags...)
	i := slices.IndexFunc(objects, func(u *unstructured.Unstructured) bool { return u.GetKind()+" "+u.GetName() == object })
	if i < 0 {
		return ""
	}
	data, err := yaml.Marshal(objects[i].Object)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// A single operator replica has no PodDisruptionBudget and no topology spread. GOMEMLIMIT is unset, because the operator sets
// its own limit.
func TestSingle(t *testing.T) {
	if find(t, render(t, "replicas=1"), "PodDisruptionBudget", "wamp-operator", nil) {
		t.Error("a single operator has a PodDisruptionBudget: its node could not be drained")
	}
	single, two := text(t, "Deployment wamp-operator", "--set", "replicas=1"), text(t, "Deployment wamp-operator")
	if strings.Contains(single, "topologySpread") || !strings.Contains(two, "topologySpread") {
		t.Errorf("want a topology spread for two replicas and none for one; the Deployment with one replica:\n%s", single)
	}
	if strings.Contains(single, "GOMEMLIMIT") {
		t.Error("GOMEMLIMIT is set, want it unset so that the operator derives its own limit")
	}
}

// The chart rejects a WampCluster in a namespace that the operator does not watch.
func TestClusterOutsideWatchNamespaces(t *testing.T) {
	out, err := helm(t, "template", "wamp-operator", ".", "--namespace", "here", "--set", "cluster.enabled=true,watchNamespaces={there}")
	if err == nil || !strings.Contains(string(out), "watchNamespaces does not name") {
		t.Errorf("helm template returned %v, want an error about watchNamespaces:\n%s", err, out)
	}
}

// Optional maps may be null, which happens if all their entries are commented out or if --set removes them.
func TestOptionalMapsMayBeNull(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, nulls := range []string{"cluster.spec=null", "cluster.spec.listener=null,cluster.spec.service=null", "metrics.prometheusRule.alertLabels=null"} {
		t.Run(nulls, func(t *testing.T) {
			render(t, "crds.install=false,cluster.enabled=true,metrics.prometheusRule.enabled=true", nulls)
		})
	}
}
