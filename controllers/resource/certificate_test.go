package resource

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

type certificate struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		SecretName     string
		SecretTemplate struct{ Labels map[string]string }
		IssuerRef      v1alpha1.IssuerReference
		DNSNames       []string
		Usages         []string
		Duration       string
	}
}

func clusterWithCertificate() *v1alpha1.WampCluster {
	cluster := demo()
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{
		IssuerRef: v1alpha1.IssuerReference{Name: "ours"}}}
	return cluster
}

// The Certificate covers the names of the client Service and those in the spec, without duplicates. It is issued into the
// Secret that the pods mount.
func TestCertificate(t *testing.T) {
	cluster := clusterWithCertificate()
	cluster.Spec.Listener.TLS.Certificate.DNSNames = []string{"wamp.example.com", "demo"}
	cluster.Spec.Listener.TLS.Certificate.Duration = &metav1.Duration{Duration: 48 * time.Hour}
	c := as[certificate](t, Certificate(cluster))
	if c.APIVersion != "cert-manager.io/v1" || c.Kind != "Certificate" || c.Name != "demo-tls" || c.Spec.SecretName != "demo-tls" {
		t.Errorf("got %s %s %s with the Secret %s, want cert-manager.io/v1 Certificate demo-tls with the Secret demo-tls", c.APIVersion, c.Kind, c.Name, c.Spec.SecretName)
	}
	if want := []string{"demo", "demo.apps", "demo.apps.svc", "wamp.example.com"}; !slices.Equal(c.Spec.DNSNames, want) {
		t.Errorf("names %v, want %v", c.Spec.DNSNames, want)
	}
	if c.Spec.IssuerRef != (v1alpha1.IssuerReference{Name: "ours", Kind: "Issuer", Group: "cert-manager.io"}) {
		t.Errorf("IssuerRef = %+v, want the Issuer ours of cert-manager.io", c.Spec.IssuerRef)
	}
	if !slices.Contains(c.Spec.Usages, "server auth") || c.Spec.Duration != "48h0m0s" || c.Spec.SecretTemplate.Labels[LabelCluster] != "demo" {
		t.Errorf("Certificate spec = %+v, want server auth, 48h and the cluster's label on the Secret", c.Spec)
	}
	if pod := toJSON(t, template(t, cluster)); strings.Count(pod, `"secretName":"demo-tls"`) != 1 {
		t.Errorf("the pods do not mount the Secret of the certificate once:\n%s", pod)
	}
}

// The Service's names can be omitted from the Certificate, because public CAs do not sign cluster-internal names.
func TestCertificateForPublicNames(t *testing.T) {
	cluster := clusterWithCertificate()
	cluster.Spec.Listener.TLS.Certificate.ServiceNames = v1alpha1.ServiceNamesOmit
	cluster.Spec.Listener.TLS.Certificate.DNSNames = []string{"wamp.example.com"}
	if c := as[certificate](t, Certificate(cluster)); !slices.Equal(c.Spec.DNSNames, []string{"wamp.example.com"}) {
		t.Errorf("DNSNames = %v, want only wamp.example.com", c.Spec.DNSNames)
	}
}

func TestTLSSecretName(t *testing.T) {
	if name := TLSSecretName(demo()); name != "" || WantsCertificate(demo()) {
		t.Errorf("without TLS: TLSSecretName = %q, want no name and no Certificate", name)
	}
	if name := TLSSecretName(clusterWithCertificate()); name != "demo-tls" {
		t.Errorf("with cert-manager: TLSSecretName = %q, want demo-tls", name)
	}
	cluster := demo()
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "mine"}
	if name := TLSSecretName(cluster); name != "mine" || WantsCertificate(cluster) {
		t.Errorf("with a Secret: TLSSecretName = %q, want mine and no Certificate", name)
	}
}

func TestSecretTemplateHasNoAnnotationOfCertManager(t *testing.T) {
	const temporary = "cert-manager.io/issue-temporary-certificate"
	cluster := &v1alpha1.WampCluster{}
	cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{Certificate: &v1alpha1.ListenerCertificate{}}
	cluster.Spec.CommonMetadata = &v1alpha1.CommonMetadata{Annotations: map[string]string{temporary: "true", "team": "a"}}
	certificate := Certificate(cluster)
	template, _, err := unstructured.NestedStringMap(certificate.Object, "spec", "secretTemplate", "annotations")
	if err != nil || template[temporary] != "" || template["team"] != "a" || certificate.GetAnnotations()[temporary] == "" {
		t.Errorf("annotations of the Secret = %v (error: %v), of the Certificate = %v; want team on the Secret, and %s only on the Certificate", template, err, certificate.GetAnnotations(), temporary)
	}
}
