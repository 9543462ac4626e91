package v1alpha1

// AuthGrant allows WampRealms of other namespaces to name a procedure of this realm as their authenticator or
// authorizer. Routers then call the procedure with data from the clients of those realms, whatever the permissions of
// this realm.
type AuthGrant struct {
	// procedure is the exact URI of the granted procedure.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example com.example.authenticate"
	Procedure string `json:"procedure"`
	// namespaces lists the namespaces whose WampRealms may use the procedure. "*" matches every namespace that the
	// WampCluster allows.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.size() > 0 && self.all(n, n.matches('^([*]|[-a-z0-9]+)$'))",message="must contain at least one name of a namespace, or '*' for all"
	Namespaces []string `json:"namespaces"`
}
