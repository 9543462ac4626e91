package v1alpha1

// TokenIssuer admits clients that present a JSON Web Token of an issuer: as the ticket of the method
// ticket, or with the HTTP request that begins a WebSocket connection, in the header Authorization or
// in a cookie. Routers verify tokens with the public keys of the issuer, which the operator reads
// every minute and after a token with an unknown key. So log-ins work while issuer and operator are down.
// +kubebuilder:validation:XValidation:rule="has(self.role) || has(self.roleClaim)",message="add role, roleClaim, or both: a client needs a role"
type TokenIssuer struct {
	// issuer is the claim iss of the tokens: an https URL. Its OpenID Connect discovery document
	// (/.well-known/openid-configuration) must name it too.
	// +required
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https://[^\\\\s?#@/]+(/[^\\\\s?#]*)?$')",message="must be an https URL, exactly as its tokens have it in iss, for example https://login.example.com/realms/shop"
	Issuer string `json:"issuer"`
	// discoveryURL is the whole URL of the discovery document, where that is not below issuer, as with
	// Azure AD B2C.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:XValidation:rule="self.matches('^https://[^\\\\s?#@/]+/[^\\\\s#]*$')",message="must be an https URL, for example https://login.example.com/.well-known/openid-configuration"
	DiscoveryURL string `json:"discoveryURL,omitempty"`
	// audience is the required value of the aud claim. Use a dedicated audience, so that these tokens are not valid
	// for other services.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	Audience string `json:"audience"`
	// audienceClaim is the claim that has the audience in tokens without aud: client_id for access tokens
	// of Amazon Cognito.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	AudienceClaim string `json:"audienceClaim,omitempty"`
	// authidClaim is the claim whose value becomes the authid of the client. Defaults to sub. Choose one that users
	// cannot change. With email or phone_number, a token that marks the value as not verified is refused.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	AuthIDClaim string `json:"authidClaim,omitempty"`
	// roleClaim is the claim with the client's roles: a list, or one text. The scopes in scope and scp are
	// separated by spaces. The client gets the one that it asks for in HELLO.Details.authrole, or else the
	// one that comes first in roles. A claim inside another one is written with a dot, for example
	// realm_access.roles.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	RoleClaim string `json:"roleClaim,omitempty"`
	// role of clients whose token names no role of this realm. If unset, they are refused.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role,omitempty"`
	// cookie is the name of a cookie that may have the token, for browsers. Pages of foreign sites cannot
	// use it, even where the listener allows every origin.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_.-]+$')",message="must be the name of a cookie, for example session"
	Cookie string `json:"cookie,omitempty"`
	// keysRef names a value in a Secret with the issuer's public keys as a JSON Web Key Set. With it the
	// operator does not ask the issuer. Routers outside Kubernetes need it.
	// +optional
	KeysRef *SecretKeyReference `json:"keysRef,omitempty"`
	// certificateAuthority has certificates in PEM that the operator trusts when it reads the keys, besides
	// those of the system.
	// +optional
	// +kubebuilder:validation:MaxLength=65536
	CertificateAuthority string `json:"certificateAuthority,omitempty"`
}

// ServiceAccountCredential is a ServiceAccount of the Kubernetes cluster. Its pods log in with a token
// from a projected volume, which the kubelet replaces before it expires.
type ServiceAccountCredential struct {
	// name of the ServiceAccount.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`
	// namespace of the ServiceAccount. Defaults to that of the WampRealm.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace,omitempty"`
}
