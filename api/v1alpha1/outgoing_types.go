package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// HTTPTarget describes the requests of a webhook or a procedure.
// +kubebuilder:validation:XValidation:rule="has(self.url) != has(self.urlSecretRef)",message="exactly one of url and urlSecretRef must be set"
type HTTPTarget struct {
	// url is the request URL. spec.egress of the WampCluster must allow its host.
	// +optional
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^\\\\s?#@/:][^\\\\s?#@/]*([/?][^\\\\s#]*)?$') && isURL(self)",message="must be an http or https URL without user, password, white space and '#', for example https://api.example.com/orders"
	URL string `json:"url,omitempty"`
	// urlSecretRef references a Secret key that holds the URL. Use it for URLs that contain a token.
	// +optional
	URLSecretRef *SecretKeyReference `json:"urlSecretRef,omitempty"`
	// method is the HTTP method.
	// +optional
	// +kubebuilder:default=POST
	// +kubebuilder:validation:Enum=POST;PUT;PATCH
	Method string `json:"method,omitempty"`
	// headers are added to each request. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Headers []HTTPHeader `json:"headers,omitempty"`
	// signingSecretRef references the Standard Webhooks signing secret: whsec_ followed by a base64 key. Multiple
	// secrets, separated by whitespace, produce one signature each. If unset, requests are not signed.
	// +optional
	SigningSecretRef *SecretKeyReference `json:"signingSecretRef,omitempty"`
	// timeout is the maximum duration of one attempt, including the response body. A duration from 1ms to 24h.
	// +optional
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 30s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
}

// HTTPHeader is a header of a request.
// +kubebuilder:validation:XValidation:rule="has(self.value) != has(self.secretRef)",message="exactly one of value and secretRef must be set"
type HTTPHeader struct {
	// name of the header.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_.-]+$')",message="must be a header name of letters, digits, '-', '_' and '.', for example Authorization"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(?i)(host|connection|content-length|transfer-encoding|accept-encoding|te|trailer|upgrade|webhook-(id|timestamp|signature))$')",message="must not be a header that the router controls"
	Name string `json:"name"`
	// value of the header.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:XValidation:rule="!self.matches('[[:cntrl:]]')",message="must be one line without control characters"
	Value string `json:"value,omitempty"`
	// secretRef references a Secret key that holds the complete header value.
	// +optional
	SecretRef *SecretKeyReference `json:"secretRef,omitempty"`
}

// Webhook sends the events of a topic to a URL. The publisher's router keeps each event in memory and
// repeats the request until it succeeds.
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="with match: exact, must be a URI of dot-separated components, without white space and '#', for example com.example.add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^([^\\\\s.#]+[.])*[^\\\\s.#]*$')",message="with match: prefix, must be the beginning of a URI, for example com.example. (an empty uri matches every URI)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard, must be a URI in which an empty component stands for any, for example com..add",fieldPath=".uri"
type Webhook struct {
	// name of the webhook in metrics and logs. Queued events survive changes of all other fields.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",message="must be a name of lower-case letters, digits and '-', for example orders"
	Name string `json:"name"`
	// uri or pattern of the topics.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not be a meta topic: meta events are not sent to webhooks"
	URI string `json:"uri"`
	// match specifies how uri is compared.
	// +optional
	// +kubebuilder:default=exact
	Match PatternMatch `json:"match,omitempty"`

	HTTPTarget `json:",inline"`

	// maxAge is how long after its publication an event is still sent. A duration from 1ms to 24h.
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 30s"
	MaxAge *metav1.Duration `json:"maxAge,omitempty"`
	// queueLength is the maximum number of undelivered events per router. Further events are dropped. From 1 to
	// 1000000.
	// +optional
	// +kubebuilder:default=10000
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="must be between 1 and 1000000"
	QueueLength *int32 `json:"queueLength,omitempty"`
	// concurrency is the maximum number of concurrent requests per router. With 1, the events of a publisher arrive in
	// order. From 1 to 64.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 64",message="must be between 1 and 64"
	Concurrency *int32 `json:"concurrency,omitempty"`
}

// HTTPFormat selects how a call becomes a request, and the response a result.
// +kubebuilder:validation:Enum=JSON;Request
type HTTPFormat string

const (
	// FormatJSON sends the call as JSON. The JSON of the response is the result.
	FormatJSON HTTPFormat = "JSON"
	// FormatRequest lets the caller describe the request, as with the RESTCallee of Crossbar.io.
	FormatRequest HTTPFormat = "Request"
)

// HTTPService is an HTTP service that answers the calls of a procedure.
type HTTPService struct {
	HTTPTarget `json:",inline"`

	// format selects how a call maps to a request. With JSON, the body has procedure, args and kwargs, and the JSON
	// response is the result. With Request, the caller passes method, url (below the declared one), body, headers and
	// params, and gets code, content and headers, as from the RESTCallee of Crossbar.io.
	// +optional
	// +kubebuilder:default=JSON
	Format HTTPFormat `json:"format,omitempty"`
	// retries is the maximum number of retries after a failure to send, status 429, or 503 with Retry-After. Requests
	// of an idempotent procedure are also retried after a timeout, a broken connection, 502, any 503, and 504. From 0 to 10.
	// +optional
	// +kubebuilder:default=2
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10",message="must be between 0 and 10"
	Retries *int32 `json:"retries,omitempty"`
	// maxResponseBytes is the maximum size of a response body, after decompression. From 1 to 16777216.
	// +optional
	// +kubebuilder:default=1048576
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 16777216",message="must be between 1 and 16777216"
	MaxResponseBytes *int32 `json:"maxResponseBytes,omitempty"`
}
