package snapshot

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// target is where a webhook or a procedure sends HTTP requests.
type target struct {
	*v1alpha1.HTTPTarget
	// consequence begins a sentence about a problem of the target.
	consequence string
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

// targetReferences returns the values in Secrets that targets need.
func targetReferences(namespace string, targets []target) (refs []reference) {
	for _, t := range targets {
		add := func(ref *v1alpha1.SecretKeyReference, header bool) {
			if ref != nil {
				refs = append(refs, reference{
					secret: types.NamespacedName{Namespace: namespace, Name: ref.Name}, key: ref.Key, consequence: t.consequence, header: header,
				})
			}
		}
		for _, h := range t.Headers {
			add(h.SecretRef, true)
		}
		add(t.SigningSecretRef, false)
	}
	return refs
}

// deniedTargets returns a sentence for each target that egress does not allow.
func deniedTargets(egress *v1alpha1.Egress, targets []target) (sentences []string) {
	for _, t := range targets {
		if err := egress.CheckURL(t.URL); err != nil {
			sentences = append(sentences, fmt.Sprintf("%s: %v.", t.consequence, err))
		}
	}
	return sentences
}
