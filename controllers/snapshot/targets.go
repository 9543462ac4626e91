package snapshot

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// target is the HTTP endpoint to which a webhook or a WampProcedure with spec.http sends requests.
type target struct {
	*v1alpha1.HTTPTarget
	// failureText is the start of a status message about this target, such as "Webhook NAME cannot send events".
	failureText string
}

func webhookTargets(realm *v1alpha1.WampRealm) (targets []target) {
	for i := range realm.Spec.Webhooks {
		w := &realm.Spec.Webhooks[i]
		targets = append(targets, target{&w.HTTPTarget, "Webhook " + w.Name + " cannot send events"})
	}
	return targets
}

func serviceTargets(procedure *v1alpha1.WampProcedure) []target {
	if procedure.Spec.HTTP == nil {
		return nil
	}
	return []target{{&procedure.Spec.HTTP.HTTPTarget, "The HTTP service cannot be called"}}
}

// targetReferences returns references to the Secret values that the HTTP targets need: URLs, headers and signing keys.
func targetReferences(namespace string, targets []target) (refs []reference) {
	for _, t := range targets {
		add := func(ref *v1alpha1.SecretKeyReference, header, url bool) {
			if ref != nil {
				refs = append(refs, reference{
					secret: types.NamespacedName{Namespace: namespace, Name: ref.Name}, key: ref.Key, failureText: t.failureText,
					header: header, url: url,
				})
			}
		}
		add(t.URLSecretRef, false, true)
		for _, h := range t.Headers {
			add(h.SecretRef, true, false)
		}
		add(t.SigningSecretRef, false, false)
	}
	return refs
}

// deniedTargets returns a sentence for the status about each HTTP target of o that the WampCluster's spec.egress does not
// allow.
func (s *Snapshot) deniedTargets(o *item, secrets Secrets) (sentences []string) {
	for _, t := range o.targets {
		url := t.URL
		if ref := t.URLSecretRef; ref != nil {
			url = strings.TrimSpace(string(secrets[types.NamespacedName{Namespace: o.key.Namespace, Name: ref.Name}].Values[ref.Key]))
		}
		if !v1alpha1.ValidTargetURL(url) {
			continue // an invalid URL is reported as a problem of its Secret
		}
		if err := cmp.Or(s.egressErr, s.egress.CheckURL(url)); err != nil {
			sentences = append(sentences, fmt.Sprintf("%s: %.600v.", t.failureText, err))
		}
	}
	return sentences
}
