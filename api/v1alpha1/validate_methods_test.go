package v1alpha1

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

func TestMethodRepeatedInOneAuthenticatorIsNamed(t *testing.T) {
	realm := &WampRealmSpec{Authenticators: []Authenticator{{Procedure: "a", Methods: []AuthMethod{AuthTicket, AuthTicket}}}}
	errs := validateAuthenticators(field.NewPath("spec"), realm)
	if len(errs) != 1 || errs[0].Field != "spec.authenticators[0].methods[1]" || !strings.Contains(errs[0].Detail, "twice") {
		t.Errorf("errors = %v, want one that says that methods[1] appears twice", errs)
	}
}
