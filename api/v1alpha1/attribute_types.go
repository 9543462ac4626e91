package v1alpha1

// PrincipalAttributes are the attributes of a principal's sessions. Authorizers always receive them. Callees and
// subscribers receive them only if the caller or publisher is disclosed.
type PrincipalAttributes struct {
	// values maps the name of each attribute to its value. At most 16 entries. Their names and values may total 1024
	// characters.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.map(k, k.size() + self[k].size()).sum() <= 1024",message="names and values must have at most 1024 characters in all"
	Values map[string]string `json:"values,omitempty"`
}

// TokenAttributes selects the claims of a token that become attributes of the session. Authorizers always receive
// them. Callees and subscribers receive them only if the caller or publisher is disclosed.
type TokenAttributes struct {
	// claims maps the name of each attribute to a claim. Use dots for a nested claim, and choose claims that users cannot
	// change. If a claim is missing, the attribute is omitted. A claim that is not a string is passed as JSON text. At
	// most 16 entries. A client is refused if the names and values of its attributes total more than 1024 characters.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.all(k, self[k].size() >= 1 && self[k].size() <= 255)",message="each value must be a path of 1 to 255 characters, for example org.id"
	Claims map[string]string `json:"claims,omitempty"`
}

// AuthenticatorAttributes selects the fields of an authenticator's answer that become attributes of the session.
// Authorizers always receive them. Callees and subscribers receive them only if the caller or publisher is disclosed.
type AuthenticatorAttributes struct {
	// fields maps the name of each attribute to a field of the answer. Use dots for a nested field, for example
	// extra.tenant. If a field is missing, the attribute is omitted. A field that is not a string is passed as JSON text.
	// At most 16 entries. A client is refused if the names and values of its attributes total more than 1024 characters.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))",message="each name must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	// +kubebuilder:validation:XValidation:rule="self.all(k, self[k].size() >= 1 && self[k].size() <= 255)",message="each value must be a path of 1 to 255 characters, for example org.id"
	Fields map[string]string `json:"fields,omitempty"`
}
