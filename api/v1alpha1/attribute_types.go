package v1alpha1

// PrincipalAttributes are the attributes of a principal's sessions. Callees and subscribers get them where the caller
// or publisher is disclosed, and authorizers always.
type PrincipalAttributes struct {
	// values has the value of each attribute, by name. At most 16, with 1024 characters in all names and values.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.map(k, k.size() + self[k].size()).sum() <= 1024",message="names and values must have at most 1024 characters in all"
	Values map[string]string `json:"values,omitempty"`
}

// TokenAttributes selects the claims of a token that become attributes of the session. Callees and subscribers get
// them where the caller or publisher is disclosed, and authorizers always.
type TokenAttributes struct {
	// claims has the claim of each attribute, by name. Use dots for a nested claim, and choose claims that users cannot
	// change. A missing claim gives no attribute, and one that is no string gives its JSON text. At most 16. A client
	// whose attributes have more than 1024 characters in all names and values is refused.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.all(k, self[k].size() >= 1 && self[k].size() <= 255)",message="each value must be a path of 1 to 255 characters, for example org.id"
	Claims map[string]string `json:"claims,omitempty"`
}

// AuthenticatorAttributes selects the fields of an authenticator's answer that become attributes of the session.
// Callees and subscribers get them where the caller or publisher is disclosed, and authorizers always.
type AuthenticatorAttributes struct {
	// fields has the field of each attribute, by name. Use dots for a nested field, for example extra.tenant. A missing
	// field gives no attribute, and one that is no string gives its JSON text. At most 16. A client whose attributes
	// have more than 1024 characters in all names and values is refused.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.all(k, self[k].size() >= 1 && self[k].size() <= 255)",message="each value must be a path of 1 to 255 characters, for example org.id"
	Fields map[string]string `json:"fields,omitempty"`
}
