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
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// CertificateKind is the GroupVersionKind of cert-manager's Certificate.
var CertificateKind = schema.GroupVersionKind{Group: "cert-manager.io", Version: "v1", Kind: "Certificate"}

// listenerCertificate returns spec.listener.tls.certificate, or nil if TLS is off or does not use cert-manager.
func listenerCertificate(cluster *v1alpha1.WampCluster) *v1alpha1.ListenerCertificate {
	if tls := cluster.Spec.Listener.TLS; tls != nil {
		return tls.Certificate
	}
	return nil
}

// WantsCertificate reports whether the spec asks cert-manager to issue the listener's certificate.
func WantsCertificate(cluster *v1alpha1.WampCluster) bool { return listenerCertificate(cluster) != nil }

// TLSSecretName returns the name of the Secret with the listener's certificate, or "" if TLS is off.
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

// Certificate returns the cert-manager Certificate for the listener. Its Secret has the same name. WantsCertificate must be
// true for cluster.
func Certificate(cluster *v1alpha1.WampCluster) *unstructured.Unstructured {
	c := listenerCertificate(cluster)
	names := make([]any, 0, 3+len(c.DNSNames))
	for _, name := range append(serviceDNSNames(cluster), c.DNSNames...) {
		if !slices.Contains(names, any(name)) {
			names = append(names, name)
		}
	}
	secretTemplate := map[string]any{"labels": toAnyMap(certificateSecretLabels(cluster))}
	annotations := objectAnnotations(cluster)
	// cert-manager rejects its own annotations in secretTemplate.
	maps.DeleteFunc(annotations, func(name, _ string) bool { return strings.HasPrefix(name, CertificateKind.Group+"/") })
	if len(annotations) > 0 {
		secretTemplate["annotations"] = toAnyMap(annotations)
	}
	spec := map[string]any{
		"secretName": CertificateName(cluster.Name),
		// cert-manager copies these labels to the Secret, so that a selector finds it with the cluster's other objects.
		// app.kubernetes.io/instance is omitted, because Argo CD would treat the Secret as part of an application of that
		// name, and prune it.
		"secretTemplate": secretTemplate,
		"issuerRef": map[string]any{
			"name":  c.IssuerRef.Name,
			"kind":  cmp.Or(c.IssuerRef.Kind, "Issuer"),
			"group": cmp.Or(c.IssuerRef.Group, CertificateKind.Group),
		},
		"dnsNames": names,
		"usages":   []any{"digital signature", "key encipherment", "server auth"},
		// A new private key for each renewal is safe, because routers reload key and certificate together.
		"privateKey": map[string]any{"rotationPolicy": "Always"},
	}
	if c.Duration != nil {
		spec["duration"] = c.Duration.Duration.String()
	}
	return newUnstructured(CertificateKind, cluster, CertificateName(cluster.Name), spec)
}

// CertificateSecret returns an empty TLS Secret for cert-manager to fill. It has an owner reference to the WampCluster,
// because cert-manager sets none by default. That is not a controller reference, because cert-manager can be configured to
// make the Certificate the controller.
func CertificateSecret(cluster *v1alpha1.WampCluster) *corev1.Secret {
	owner := kubeapi.Convert[metav1.OwnerReference](ownerReference(cluster).WithController(false))
	return &corev1.Secret{
		Name: CertificateName(cluster.Name), Namespace: cluster.Namespace,
		Labels: certificateSecretLabels(cluster), Annotations: objectAnnotations(cluster),
		OwnerReferences: []metav1.OwnerReference{*owner},
		Type:            corev1.SecretTypeTLS,
		Data:            map[string][]byte{corev1.TLSCertKey: {}, corev1.TLSPrivateKeyKey: {}}, // required in a TLS Secret
	}
}

func certificateSecretLabels(cluster *v1alpha1.WampCluster) map[string]string {
	labels := commonLabels(cluster)
	maps.Copy(labels, Selector(cluster.Name))
	return labels
}

// CertificateSecretOwner returns an apply configuration that adds the WampCluster as a non-controlling owner to an existing
// Secret.
func CertificateSecretOwner(cluster *v1alpha1.WampCluster, secret *corev1.Secret) *corev1ac.SecretApplyConfiguration {
	return corev1ac.Secret(secret.Name, secret.Namespace).
		WithUID(secret.UID).
		WithOwnerReferences(ownerReference(cluster).WithController(false))
}

// serviceDNSNames returns the DNS names of the client Service for the certificate, shortest first. The operator does not
// know the cluster domain, so users must add a fully qualified name to dnsNames themselves.
func serviceDNSNames(cluster *v1alpha1.WampCluster) []string {
	if listenerCertificate(cluster).ServiceNames == v1alpha1.ServiceNamesOmit {
		return nil
	}
	name := ClientServiceName(cluster.Name)
	inNamespace := name + "." + cluster.Namespace
	return []string{name, inNamespace, inNamespace + ".svc"}
}
