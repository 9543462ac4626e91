package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// listenerPollInterval is the polling interval while the listener's certificate or client CA is unusable. Polling is needed because
// not all of their sources are watched.
const listenerPollInterval = 10 * time.Second

// listenerCheck caches the result of the last check of the listener's certificate and client CA.
type listenerCheck struct {
	// inputs identifies the WampCluster's generation and the state of the Secrets that were checked, and checkedAt is the time of
	// the check.
	inputs    string
	checkedAt time.Time
	// problem says why the certificate or the client CA is unusable. It is nil if both are usable.
	problem *conditions.State
}

// checkCertificates validates the listener's certificate and client CA, and sets s.listenerProblem. A new router does not
// become ready without them. Running routers keep their last valid certificate until it expires. A certificate that
// cert-manager has not issued yet is reported by [Reconciler.applyCertificate] instead.
func (r *Reconciler) checkCertificates(ctx context.Context, s *scope) error {
	m := &s.memory.listenerCheck
	spec := s.cluster.Spec.Listener.TLS
	if spec == nil {
		*m = listenerCheck{}
		return nil
	}
	maxAge := r.Resync
	if m.problem != nil {
		maxAge = listenerPollInterval
	}
	inputs := fmt.Sprintf("%d %d", s.cluster.Generation, s.memory.listener.notificationCount())
	if m.inputs != inputs || s.now.Sub(m.checkedAt) >= maxAge {
		problem, err := r.findListenerProblem(ctx, s, spec)
		if err != nil {
			return err
		}
		*m = listenerCheck{inputs: inputs, checkedAt: s.now, problem: problem}
	}
	if s.listenerProblem = m.problem; s.listenerProblem != nil {
		s.requeueAfter(listenerPollInterval)
	}
	return nil
}

func (r *Reconciler) findListenerProblem(ctx context.Context, s *scope, spec *v1alpha1.ListenerTLS) (*conditions.State, error) {
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.TLSSecretName(s.cluster)}
	secret := &corev1.Secret{}
	switch err := r.Live.Get(ctx, name, secret); {
	case apierrors.IsNotFound(err):
		secret = nil
	case err != nil:
		return nil, fmt.Errorf("reading Secret %s: %w", name, err)
	}
	var problem *conditions.State
	if issued := spec.Certificate != nil; !issued || secret != nil && len(secret.Data[corev1.TLSCertKey]) > 0 {
		problem = certificateProblem(name, secret, issued, s.now)
	}
	if spec.ClientCA == nil || rollout.PreventsStart(problem) {
		return problem, nil
	}
	// A problem of the client CA prevents a start, so it takes precedence over an expired certificate.
	caProblem, err := r.clientCAProblem(ctx, s, spec.ClientCA)
	return cmp.Or(caProblem, problem), err
}

// certificateProblem returns why the TLS certificate in secret is unusable, or nil if it is valid. secret is nil if it does
// not exist. issued is true if cert-manager issues the certificate.
func certificateProblem(name types.NamespacedName, secret *corev1.Secret, issued bool, now time.Time) *conditions.State {
	state := func(reason, format string, args ...any) *conditions.State {
		out := conditions.False(reason, fmt.Sprintf(format, args...))
		return &out
	}
	if secret == nil {
		return state(conditions.ReasonCertificateMissing,
			"Secret %s not found: create it with tls.crt and tls.key, or set spec.listener.tls.secretName to an existing Secret.", name)
	}
	remedy := "store a certificate and its key as PEM"
	if issued {
		remedy = "see the log of cert-manager"
	}
	crt, key := secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey]
	if len(crt) == 0 || len(key) == 0 {
		return state(conditions.ReasonCertificateMissing, "Secret %s lacks %s or %s: add both.", name, corev1.TLSCertKey, corev1.TLSPrivateKeyKey)
	}
	pair, err := tls.X509KeyPair(crt, key)
	switch {
	case err != nil:
		return state(conditions.ReasonCertificateInvalid, "The certificate in Secret %s is invalid (%s): %s. Running routers keep the previous certificate.",
			name, strings.TrimPrefix(err.Error(), "tls: "), remedy)
	case now.After(pair.Leaf.NotAfter):
		return state(conditions.ReasonCertificateExpired, "The certificate in Secret %s expired at %s, and clients reject it: %s.",
			name, pair.Leaf.NotAfter.UTC().Format(time.RFC3339), remedy)
	case now.Before(pair.Leaf.NotBefore):
		return state(conditions.ReasonCertificateInvalid, "The certificate in Secret %s is not valid before %s, and clients reject it until then: %s.",
			name, pair.Leaf.NotBefore.UTC().Format(time.RFC3339), remedy)
	}
	return nil
}

// clientCAProblem returns why routers cannot load the CA certificates that ca refers to, or nil if they can.
func (r *Reconciler) clientCAProblem(ctx context.Context, s *scope, ca *v1alpha1.ClientCA) (*conditions.State, error) {
	kind, name, key := "Secret", ca.SecretName, cmp.Or(ca.Key, resource.ClientCAKey)
	secret, configMap := &corev1.Secret{}, &corev1.ConfigMap{}
	var object client.Object = secret
	if ca.ConfigMapName != "" {
		kind, name, object = "ConfigMap", ca.ConfigMapName, configMap
	}
	full := types.NamespacedName{Namespace: s.name.Namespace, Name: name}
	err := r.Live.Get(ctx, full, object)
	pem := slices.Concat(secret.Data[key], []byte(configMap.Data[key]), configMap.BinaryData[key])
	var out conditions.State
	switch {
	case apierrors.IsNotFound(err):
		out = conditions.False(conditions.ReasonCertificateMissing, fmt.Sprintf(
			"%s %s not found: create it with the CA certificates in %s, or correct spec.listener.tls.clientCA.", kind, full, key))
	case err != nil:
		return nil, fmt.Errorf("reading %s %s: %w", kind, full, err)
	case len(pem) == 0:
		out = conditions.False(conditions.ReasonCertificateMissing, fmt.Sprintf(
			"%s %s lacks %s: add the CA certificates, or correct spec.listener.tls.clientCA.", kind, full, key))
	case !x509.NewCertPool().AppendCertsFromPEM(pem):
		out = conditions.False(conditions.ReasonCertificateInvalid, fmt.Sprintf(
			"%s of %s %s contains no certificate: store the CA certificates as PEM.", key, kind, full))
	default:
		return nil, nil
	}
	return &out, nil
}

// listenerSources identifies the Secrets or ConfigMaps from which a pod mounts the listener's certificate and client CA. A
// field is empty if the pod has no such volume.
type listenerSources struct{ certificate, clientCA string }

func listenerSourcesOf(pod *corev1.PodSpec) listenerSources {
	byVolume := map[string]string{}
	for _, volume := range pod.Volumes {
		source := "other"
		var items []corev1.KeyToPath
		switch {
		case volume.Secret != nil:
			source = "Secret " + volume.Secret.SecretName
			items = volume.Secret.Items
		case volume.ConfigMap != nil:
			source = "ConfigMap " + volume.ConfigMap.Name
			items = volume.ConfigMap.Items
		}
		for _, item := range items {
			source += " " + item.Key
		}
		byVolume[volume.Name] = source
	}
	return listenerSources{certificate: byVolume["tls"], clientCA: byVolume["client-ca"]}
}

// awaitListenerFiles returns the existing StatefulSet if its pod template must not be updated yet, and otherwise nil. The
// update waits if the spec refers to a different certificate or client CA, with which a new pod could not start. It
// also waits for a different certificate that has expired, because clients may still accept the present one.
func (r *Reconciler) awaitListenerFiles(ctx context.Context, s *scope) (*appsv1.StatefulSet, error) {
	if s.cluster.Spec.Listener.TLS == nil || resource.Replicas(s.cluster) == 0 {
		return nil, nil
	}
	set, err := r.latestStatefulSet(ctx, s)
	if err != nil || set == nil || sizeOf(set) == 0 || !s.owns(set) {
		return nil, err
	}
	stored := listenerSourcesOf(&set.Spec.Template.Spec)
	desired := listenerSourcesOf(&r.desiredTemplate(s).Spec)
	if stored == desired {
		return nil, nil
	}
	err = r.checkCertificates(ctx, s)
	if err != nil || s.listenerProblem == nil {
		return nil, err
	}
	if stored.certificate == desired.certificate && !rollout.PreventsStart(s.listenerProblem) {
		return nil, nil
	}
	s.pendingCertificate = cmp.Or(s.pendingCertificate, s.listenerProblem)
	return set, nil
}
