package meta

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// findCallees implements wampext.FindCalleesProcedure, which lists the callees to which a call of a procedure can be directed.
// The caller needs permission to call that procedure too, so a role's authorizer is asked about both URIs.
func (m *Meta) findCallees(a *arguments) (result, error) {
	uri, instance, err := parseFindCallees(a)
	if err != nil {
		return result{}, err
	}
	if !a.caller.Allowed(auth.Call, uri) {
		errorURI, text := a.caller.Denial(auth.Call, uri)
		return result{}, &registry.Error{URI: errorURI, Message: text}
	}
	callees, err := m.realm.Addressees(uri)
	if err != nil {
		return result{}, err
	}
	list, refusal := wampext.AddressedAnswer(uri, callees, instance)
	if refusal != nil {
		return result{}, &registry.Error{URI: refusal.URI, Message: refusal.Text}
	}
	return singleResult(list), nil
}

// parseFindCallees parses the arguments of the meta procedure that lists a procedure's callees. instance is empty if it is
// not given.
func parseFindCallees(a *arguments) (uri, instance string, err error) {
	// Reject unknown keywords: if a mistyped "instance" were ignored, the answer would list all callees.
	for name := range a.dict.All() {
		if name != wampext.AddressedProcedureKey && name != wampext.AddressedInstanceKey {
			return "", "", a.invalid(fmt.Sprintf("%.40q", name), "is unknown: use procedure or instance")
		}
	}
	uri, _, err = a.str(0, wampext.AddressedProcedureKey, true)
	if err != nil {
		return "", "", err
	}
	if err := a.checkURI(wampext.AddressedProcedureKey, uri, wamp.Exact); err != nil {
		return "", "", err
	}
	instance, given, err := a.str(1, wampext.AddressedInstanceKey, false)
	if given && instance == "" {
		return "", "", a.invalid(wampext.AddressedInstanceKey, "is empty")
	}
	return uri, instance, err
}
