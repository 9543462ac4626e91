package resource

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// A WampCluster's listener settings and limits appear in the router configuration under the same names.
func TestClientOptions(t *testing.T) {
	cluster := demo()
	if err := yaml.UnmarshalStrict([]byte(`
listener:
  port: 8443
  tls: {secretName: demo-tls, clientCA: {secretName: authorities, key: bundle.pem}, clientAuth: Require}
  webSocket:
    allowedOrigins: [https://app.example.com]
    compression: {level: 3, minSize: 1Ki, contextTakeover: true}
  longPoll: {path: /lp, pollTimeout: 20s, idleTimeout: 1m}
  proxyProtocol: {trustedSources: [10.0.0.0/8]}
  trustedProxies: [192.0.2.0/28]
limits:
  messageSize: 64Ki
  connections: 100
  keepAlive: 0s
  messagesPerSecond: 0
  rateExempt: {roles: [{realm: shop, role: backend}]}
`), &cluster.Spec); err != nil {
		t.Fatal(err)
	}
	const want = `limits:
  connections: 100
  keepAlive: 0s
  messageSize: 64Ki
  messagesPerSecond: 0
  rateExempt:
    roles:
    - realm: shop
      role: backend
listen: :8443
longPoll:
  idleTimeout: 1m0s
  path: /lp
  pollTimeout: 20s
proxyProtocol:
  trustedSources:
  - 10.0.0.0/8
tls:
  certFile: /etc/wamp/tls/tls.crt
  clientAuth: Require
  clientCAFile: /etc/wamp/client-ca/ca.crt
  keyFile: /etc/wamp/tls/tls.key
trustedProxies:
- 192.0.2.0/28
webSocket:
  allowedOrigins:
  - https://app.example.com
  compression:
    contextTakeover: true
    level: 3
    minSize: 1Ki
`
	if _, got, _ := strings.Cut(string(routerConfigFile(cluster)), "kind: RouterConfiguration\n"); got != want {
		t.Errorf("router.yaml has\n%s\nwant\n%s", got, want)
	}
	for _, v := range template(t, cluster).Spec.Volumes {
		if want := []corev1.KeyToPath{{Key: "bundle.pem", Path: "ca.crt"}}; v.Name == "client-ca" &&
			(v.Secret == nil || v.Secret.SecretName != "authorities" || !slices.Equal(v.Secret.Items, want)) {
			t.Errorf("the volume of the authorities is %+v, want the one key of the Secret", v.VolumeSource)
		}
	}
}
