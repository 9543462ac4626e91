package cluster

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// issuanceProblem quotes cert-manager's message until the Certificate is ready. A Ready condition for an earlier
// generation does not count.
func TestIssued(t *testing.T) {
	type m = map[string]any
	for name, c := range map[string]struct {
		conditions []any
		says       string
	}{
		"the Certificate has no conditions": {nil, "has not processed Certificate apps/demo-tls"},
		"Ready for the current generation":  {[]any{m{"type": "Ready", "status": "True", "observedGeneration": int64(2)}}, ""},
		"Ready without observedGeneration":  {[]any{m{"type": "Ready", "status": "True"}}, ""},
		"Ready for an earlier generation":   {[]any{m{"type": "Ready", "status": "True", "observedGeneration": int64(1)}}, "has not processed"},
		"Ready is False":                    {[]any{m{"type": "Ready", "status": "False", "message": "no such issuer"}}, "has not issued Certificate apps/demo-tls yet: no such issuer."},
		"failed Issuing follows Ready":      {[]any{m{"type": "Ready", "status": "False", "message": "none yet"}, m{"type": "Issuing", "status": "False", "message": "refused."}}, "yet: refused."},
		"failed Issuing precedes Ready":     {[]any{m{"type": "Issuing", "status": "False", "message": "refused."}, m{"type": "Ready", "status": "False", "message": "none yet"}}, "yet: refused."},
		"a condition is malformed":          {[]any{"x"}, "has not processed"},
	} {
		certificate := &unstructured.Unstructured{Object: m{"status": m{"conditions": c.conditions}}}
		certificate.SetName("demo-tls")
		certificate.SetNamespace("apps")
		certificate.SetGeneration(2)
		state := issuanceProblem(certificate)
		switch {
		case (state == nil) != (c.says == ""):
			t.Errorf("%s: issuanceProblem = %v, want a problem: %t", name, state, c.says != "")
		case state != nil && (!strings.Contains(state.Message, c.says) || state.Reason != ReasonCertificateNotIssued):
			t.Errorf("%s: issuanceProblem = %+v, want CertificateNotIssued with %q", name, state, c.says)
		}
	}
}

func TestPendingIssuanceNamesTheIssuer(t *testing.T) {
	type m = map[string]any
	state := issuanceProblem(&unstructured.Unstructured{Object: m{
		"spec": m{"issuerRef": m{"kind": "ClusterIssuer", "name": "letsencrypt"}},
		"status": m{"conditions": []any{
			m{"type": "Issuing", "status": "True"},
			m{"type": "Ready", "status": "False", "message": "Issuing certificate as Secret does not contain a private key"},
		}},
	}})
	if !strings.Contains(state.Message, "ClusterIssuer letsencrypt") || strings.Contains(state.Message, "private key") {
		t.Errorf("Ready has the message %q, want it to name the issuer and not the private key", state.Message)
	}
	got := stalled(observation{pendingCertificate: state})
	if got.IsTrue() || !strings.Contains(got.Message, "The operator waits") {
		t.Errorf("Stalled is %+v, want False with a message that the operator waits", got)
	}
}
