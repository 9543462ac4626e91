package auth

import "testing"

func TestInstanceIsThePodOfAServiceAccountToken(t *testing.T) {
	t.Parallel()
	r, bound := withTokens(t), map[string]any{"pod": map[string]any{"name": "billing-0"}}
	for want, claims := range map[string]map[string]any{
		"billing-0": {"iss": kubernetes, "aud": ownService, "sub": "system:serviceaccount:shop:billing-pods", "kubernetes.io": bound},
		"":          {"kubernetes.io": bound}, // the pod claim is ignored if Kubernetes is not the issuer
	} {
		id, err := r.Admit(t.Context(), (&scriptedClient{}).attempt("", respondWith(sign(t, issuerKey, claims)), Ticket))
		if err != nil || id.Instance != want {
			t.Errorf("instance %q, want %q: %v", id.Instance, want, err)
		}
	}
}
