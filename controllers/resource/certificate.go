package resource

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// CertificateKind is a kind of cert-manager.
var CertificateKind = schema.GroupVersionKind{Group: "cert-manager.io", Version: "v1", Kind: "Certificate"}

// listenerCertificate is what a cluster says of the certificate that cert-manager issues; nil when
// it has its certificate otherwise, or none.
func listenerCertificate(cluster *v1alpha1.WampCluster) *v1alpha1.ListenerCertificate {
	if tls := cluster.Spec.Listener.TLS; tls != nil {
		return tls.Certificate
	}
	return nil
}

// WantsCertificate reports whether cert-manager is to issue the certificate of the port for clients.
func WantsCertificate(cluster *v1alpha1.WampCluster) bool { return listenerCertificate(cluster) != nil }

// TLSSecretName is the Secret that the certificate of the port for clients is in; empty when that
// port speaks no TLS.
func TLSSecretName(cluster *v1alpha1.WampCluster) string {
	switch tls := cluster.Spec.Listener.TLS; {
	case tls == nil:
		return ""
	case tls.Certificate != nil:
		return CertificateName(cluster.Name)
	default:
		return tls.SecretName
	}
}

// Certificate asks cert-manager for the certificate of the port for clients, which comes in a Secret
// of the same name. The cluster must want one.
func Certificate(cluster *v1alpha1.WampCluster) *unstructured.Unstructured {
	c := listenerCertificate(cluster)
	names := make([]any, 0, 3+len(c.DNSNames))
	for _, name := range append(serviceNames(cluster), c.DNSNames...) {
		if !slices.Contains(names, any(name)) {
			names = append(names, name)
		}
	}
	secretTemplate := map[string]any{"labels": plain(certificateSecretLabels(cluster))}
	annotations := objectAnnotations(cluster)
	// cert-manager refuses its own annotations there.
	maps.DeleteFunc(annotations, func(name, _ string) bool { return strings.HasPrefix(name, CertificateKind.Group+"/") })
	if len(annotations) > 0 {
		secretTemplate["annotations"] = plain(annotations)
	}
	spec := map[string]any{
		"secretName": CertificateName(cluster.Name),
		// cert-manager puts these on the Secret, so that it is found with the rest of the cluster. By
		// app.kubernetes.io/instance Argo CD would take it for a part of an application of that name, and delete it.
		"secretTemplate": secretTemplate,
		"issuerRef": map[string]any{
			"name":  c.IssuerRef.Name,
			"kind":  cmp.Or(c.IssuerRef.Kind, "Issuer"),
			"group": cmp.Or(c.IssuerRef.Group, CertificateKind.Group),
		},
		"dnsNames": names,
		"usages":   []any{"digital signature", "key encipherment", "server auth"},
		// Routers read the key and the certificate together: nothing asks for the old key.
		"privateKey": map[string]any{"rotationPolicy": "Always"},
	}
	if c.Duration != nil {
		spec["duration"] = c.Duration.Duration.String()
	}
	return foreign(CertificateKind, cluster, CertificateName(cluster.Name), spec)
}

// CertificateSecret is the Secret for cert-manager to write to, which gives it no owner by itself. It goes with the
// WampCluster. That is not its controller: the Certificate is where cert-manager is told to own its Secrets.
func CertificateSecret(cluster *v1alpha1.WampCluster) *corev1.Secret {
	owner := ssa.Convert[metav1.OwnerReference](ownerReference(cluster).WithController(false))
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Name: CertificateName(cluster.Name), Namespace: cluster.Namespace,
			Labels: certificateSecretLabels(cluster), Annotations: objectAnnotations(cluster),
			OwnerReferences: []metav1.OwnerReference{*owner},
		},
		Type: corev1.SecretTypeTLS,
		Data: map[string][]byte{corev1.TLSCertKey: {}, corev1.TLSPrivateKeyKey: {}}, // the type asks for the keys
	}
}

func certificateSecretLabels(cluster *v1alpha1.WampCluster) map[string]string {
	labels := commonLabels(cluster)
	maps.Copy(labels, Selector(cluster.Name))
	return labels
}

// CertificateSecretOwner adds that owner to a Secret that is there.
func CertificateSecretOwner(cluster *v1alpha1.WampCluster, secret *corev1.Secret) *corev1ac.SecretApplyConfiguration {
	return corev1ac.Secret(secret.Name, secret.Namespace).
		WithUID(secret.UID).
		WithOwnerReferences(ownerReference(cluster).WithController(false))
}

// serviceNames are those of the client Service, from near to far. The domain of the Kubernetes cluster
// is not known: who connects by a name with it writes it in dnsNames.
func serviceNames(cluster *v1alpha1.WampCluster) []string {
	if listenerCertificate(cluster).ServiceNames == v1alpha1.ServiceNamesOmit {
		return nil
	}
	name := ClientServiceName(cluster.Name)
	inNamespace := name + "." + cluster.Namespace
	return []string{name, inNamespace, inNamespace + ".svc"}
}
