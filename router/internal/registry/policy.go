package registry

import "fmt"

// Policy is the invocation policy of a shared registration (WAMP advanced profile, "Shared
// Registration").
type Policy uint8

// The policies that the WAMP specification defines.
const (
	Single Policy = iota
	RoundRobin
	Random
	First
	Last
)

var policyNames = [...]string{"single", "roundrobin", "random", "first", "last"}

// String returns the value of the option `invoke`.
func (p Policy) String() string {
	if int(p) < len(policyNames) {
		return policyNames[p]
	}
	return fmt.Sprintf("policy(%d)", uint8(p))
}

// ParsePolicy parses the option `invoke`. An empty value is Single.
func ParsePolicy(s string) (Policy, error) {
	if s == "" {
		return Single, nil
	}
	for i, name := range policyNames {
		if s == name {
			return Policy(i), nil
		}
	}
	return 0, fmt.Errorf("invoke %q is not a policy: use single, roundrobin, random, first or last", s)
}

// RegistrationFlags are the options of a registration that the caller's replica must know.
type RegistrationFlags uint8

const (
	// DiscloseCaller asks for the caller's identity (REGISTER.Options.disclose_caller).
	DiscloseCaller RegistrationFlags = 1 << iota
	// ForwardTimeout leaves timeouts to the callee (REGISTER.Options.forward_timeout).
	ForwardTimeout
	// Idempotent marks a procedure whose calls are declared idempotent; for a pattern, some of them. It comes
	// from the declarations and never from a REGISTER.
	Idempotent
	// InvokeAsDeclared marks a callee that has named no policy (wampext.InvokeAsDeclaredKey). Its Invoke is the policy that was
	// declared when it registered. The flag concerns no call, so CalleeList.Flags omits it.
	InvokeAsDeclared
)
