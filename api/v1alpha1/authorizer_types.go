package v1alpha1

// Authorizer is a procedure that authorizes requests. Its arguments are the session (a dictionary with session,
// authid, authrole, authmethod, authprovider and realm), the URI, the action (call, register, publish or subscribe)
// and the options of the request. It returns a boolean, or a dictionary with allow and optionally disclose
// (identify the caller or publisher) and cache (true for the rest of the session, or a number of seconds). To
// allow a prefix or wildcard request, the dictionary must repeat the request's option match, except in the dialect
// Crossbar. An error, or no answer within 5 seconds, denies the request.
type Authorizer struct {
	// procedure is the URI to call. Publishing to PROCEDURE.clear clears the cached answers on all routers.
	// +required
	// +kubebuilder:validation:MaxLength=249
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example com.example.authorize"
	Procedure string `json:"procedure"`
	// realm is the realm of the same cluster in which the procedure is registered. Defaults to this realm. Any client
	// that can register the procedure there controls this role's permissions.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	Realm string `json:"realm,omitempty"`
}
