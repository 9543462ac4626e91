package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// certificatePollInterval is the polling interval while cert-manager has not issued the listener's certificate. Certificate objects
// are not watched.
const certificatePollInterval = time.Second

// certificateTimeout limits the requests for the Certificate. cert-manager's chart lets the API server wait 30 s for its
// webhook, which would leave no time for the StatefulSet. The limit still lets a request pass two optional webhooks that
// each stay silent for the default 10 s.
const certificateTimeout = phasesTimeout - 3*time.Second

// annotationCertificateName is the annotation in which cert-manager records the Certificate that a Secret belongs to.
const annotationCertificateName = "cert-manager.io/certificate-name"

// applyCertificate applies the cert-manager Certificate for the listener, or deletes it if the spec no longer requests one.
// It sets s.lacksIssuedCertificate. Routers need only the Secret, so an error in writing or deleting the Certificate is
// added to s.failures and does not fail the phase.
func (r *Reconciler) applyCertificate(ctx context.Context, s *scope) error {
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.CertificateName(s.name.Name)}
	bounded, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	var missing *kubeapi.KindMissingError
	if !resource.WantsCertificate(s.cluster) {
		if s.keepsRouterSettings() {
			return nil // the routers cannot be updated, so their certificate must still be renewed
		}
		err := r.thirdPartyApplier.Remove(bounded, s.cluster, resource.CertificateKind, name)
		if err != nil && !errors.As(err, &missing) {
			s.failures = append(s.failures, err)
		}
		return nil
	}
	maxAge := r.Resync
	if s.memory.certificate.waiting {
		maxAge = certificatePollInterval
	}
	current, err := r.thirdPartyApplier.Apply(bounded, s.cluster, resource.Certificate(s.cluster), maxAge)
	var taken *kubeapi.NameTakenError
	switch {
	case errors.As(err, &missing):
		s.requeueAfter(missing.Again)
		state := conditions.False(ReasonCertManagerMissing, fmt.Sprintf(
			"spec.listener.tls.certificate requires cert-manager, but %v: install cert-manager (https://cert-manager.io/docs/installation/), or set spec.listener.tls.secretName to a Secret with a certificate.", missing))
		s.pendingCertificate = &state
	case errors.As(err, &taken):
		return err // another owner's Certificate has this name, so its Secret must not be used
	case err != nil:
		s.failures = append(s.failures, err)
	default:
		s.pendingCertificate = issuanceProblem(current)
	}
	requested := err == nil
	hasKeyPair, err := r.certificateSecret(ctx, s, name, requested)
	if err != nil {
		return err
	}
	s.lacksIssuedCertificate = !hasKeyPair
	if !hasKeyPair && !requested && s.pendingCertificate == nil {
		s.pendingCertificate = new(conditions.False(ReasonCertificateNotIssued, fmt.Sprintf("Certificate %s cannot be written: see the condition Ready.", name)))
		return nil
	}
	if !hasKeyPair && s.pendingCertificate == nil {
		state := conditions.False(ReasonCertificateNotIssued, fmt.Sprintf(
			"Certificate %s is ready, but Secret %s lacks %s or %s: if this persists, see the log of cert-manager.", name, name, corev1.TLSCertKey, corev1.TLSPrivateKeyKey))
		s.pendingCertificate = &state
	}
	if s.memory.certificate.waiting = s.pendingCertificate != nil; s.pendingCertificate != nil {
		s.requeueAfter(certificatePollInterval)
	}
	return nil
}

// issuanceProblem returns a False condition state that explains why cert-manager has not issued the Certificate. It returns
// nil if the Certificate is ready.
func issuanceProblem(certificate *unstructured.Unstructured) *conditions.State {
	var seen struct {
		Spec struct {
			IssuerRef v1alpha1.IssuerReference `json:"issuerRef"`
		} `json:"spec"`
		Status struct {
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	name := client.ObjectKeyFromObject(certificate)
	// Fields that cannot be converted are treated as absent.
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(certificate.Object, &seen)
	detail := ""
	for _, c := range seen.Status.Conditions {
		switch {
		case c.Type == "Ready" && c.Status == metav1.ConditionTrue && (c.ObservedGeneration == 0 || c.ObservedGeneration >= certificate.GetGeneration()):
			return nil
		case c.Type == "Ready" && c.Status == metav1.ConditionTrue:
			detail = "" // the Ready condition refers to an earlier generation
		case c.Type == "Ready" && detail == "", c.Type == "Issuing" && c.Status == metav1.ConditionFalse && c.Message != "":
			detail = c.Message // Issuing=False gives the cause of a failure, so it overrides Ready
		}
	}
	message := fmt.Sprintf("cert-manager has not processed Certificate %s yet: if this persists, check that cert-manager is running.", name)
	switch {
	case meta.IsStatusConditionTrue(seen.Status.Conditions, "Issuing"):
		// While Issuing is True, the message of Ready only describes the Secret. A missing issuer or a pending challenge
		// shows only on CertificateRequests and Challenges.
		issuer := seen.Spec.IssuerRef
		message = fmt.Sprintf("cert-manager has not issued Certificate %s yet: it waits for %s %s. If this persists, see kubectl get --namespace %s certificaterequests,challenges -o wide.",
			name, cmp.Or(issuer.Kind, "Issuer"), issuer.Name, name.Namespace)
	case detail != "":
		message = fmt.Sprintf("cert-manager has not issued Certificate %s yet: %s See kubectl describe certificate %s.", name, conditions.Sentence(detail), name.Name)
	}
	state := conditions.False(ReasonCertificateNotIssued, message)
	return &state
}

// issuance tracks, across reconciles, whether cert-manager has issued the listener's certificate.
type issuance struct {
	// waiting is true if the certificate was missing or not ready in the last reconcile.
	waiting bool
	// completeAt is when the Secret was last read and contained both certificate and key. It is zero if they were missing.
	completeAt time.Time
	// notifications is listenerSecrets.notificationCount at that read.
	notifications int
}

// certificateSecret reports whether the named Secret contains a certificate and its key. A positive result is cached for
// r.Resync, or until the Secret changes. If requested is true, a missing Secret is created for cert-manager to fill.
func (r *Reconciler) certificateSecret(ctx context.Context, s *scope, name types.NamespacedName, requested bool) (bool, error) {
	m := &s.memory.certificate
	notifications := s.memory.listener.notificationCount()
	if !m.completeAt.IsZero() && s.now.Sub(m.completeAt) < r.Resync && m.notifications == notifications {
		return true, nil
	}
	m.notifications = notifications
	m.completeAt = time.Time{}
	secret := &corev1.Secret{}
	switch err := r.Live.Get(ctx, name, secret); {
	case apierrors.IsNotFound(err) && !requested:
		return false, nil
	case apierrors.IsNotFound(err):
		err := r.Client.Create(ctx, resource.CertificateSecret(s.cluster))
		if err != nil && !apierrors.IsAlreadyExists(err) {
			return false, fmt.Errorf("creating Secret %s: %w", name, err)
		}
		return false, nil
	case err != nil:
		return false, fmt.Errorf("reading Secret %s: %w", name, err)
	}
	if len(secret.Data[corev1.TLSCertKey]) == 0 || len(secret.Data[corev1.TLSPrivateKeyKey]) == 0 {
		return false, nil
	}
	if secret.Annotations[annotationCertificateName] == name.Name && !ownedBy(secret, s.cluster) {
		// A Secret from an earlier operator release lacks the owner reference. Some API servers let a client add one only if
		// it may delete the Secret. The Secret then stays without an owner.
		err := r.Client.Apply(ctx, resource.CertificateSecretOwner(s.cluster, secret), client.FieldOwner(kubeapi.FieldOwner), client.ForceOwnership)
		if err != nil && kubeapi.Classify(err) != kubeapi.Forbidden {
			return false, fmt.Errorf("making the WampCluster an owner of Secret %s: %w", name, err)
		}
	}
	m.completeAt = s.now
	return true, nil
}

// ownedBy reports whether object has an owner reference to cluster, and so is garbage collected with it.
func ownedBy(object metav1.Object, cluster *v1alpha1.WampCluster) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.UID == cluster.UID })
}
