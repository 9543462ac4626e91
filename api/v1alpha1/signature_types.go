package v1alpha1

// HTTPCredentials are valid for HTTP requests only.
type HTTPCredentials struct {
	// signatures lists 1 to 4 kinds of signed requests that the principal may send. To rotate a secret, list the same
	// kind of request twice, with the old and the new secret.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Signatures []SignatureCredential `json:"signatures"`
}

// SignatureScheme is the way in which an HTTP request is signed.
// +kubebuilder:validation:Enum=Crossbar;GitHub;GitLab;Stripe;StandardWebhooks
type SignatureScheme string

const (
	// SchemeCrossbar is a signed request of the HTTP bridge of Crossbar.io.
	SchemeCrossbar SignatureScheme = "Crossbar"
	// SchemeGitHub is a webhook with the header X-Hub-Signature-256.
	SchemeGitHub SignatureScheme = "GitHub"
	// SchemeGitLab is a webhook with the header X-Gitlab-Token.
	SchemeGitLab SignatureScheme = "GitLab"
	// SchemeStripe is a webhook with the header Stripe-Signature.
	SchemeStripe SignatureScheme = "Stripe"
	// SchemeStandardWebhooks is a webhook with the header Webhook-Signature.
	SchemeStandardWebhooks SignatureScheme = "StandardWebhooks"
)

// SignatureCredential is a secret that is valid for one kind of signed HTTP request. The role of the principal must
// allow the request as well.
// +kubebuilder:validation:XValidation:rule="self.scheme == 'Crossbar' || has(self.uri)",message="uri is required unless scheme is Crossbar: the signature of a webhook does not cover its URL",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.action == 'call' || self.action == 'publish'",message="action must be call or publish",fieldPath=".action"
type SignatureCredential struct {
	// scheme of the signature.
	// +required
	Scheme SignatureScheme `json:"scheme"`
	// secretRef names the secret.
	// +required
	SecretRef SecretKeyReference `json:"secretRef"`
	// action is the action that the requests may perform. Only call and publish are valid here.
	// +required
	Action Action `json:"action"`
	// uri is the only procedure or topic for which the secret is valid. It is optional with the scheme
	// Crossbar, whose signature covers the URI.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:Pattern=`^[^\s.#]+([.][^\s.#]+)*$`
	URI string `json:"uri,omitempty"`
}
