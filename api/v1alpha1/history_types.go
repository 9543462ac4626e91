package v1alpha1

// EventHistory stores the latest events of a topic or pattern for wamp.subscription.get_events. Every router keeps the
// events in memory, so they are lost if all routers stop at once. The entries of a realm share 64 MiB evenly.
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="with match: exact, must be a URI of dot-separated components, without white space and '#', for example com.example.add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^([^\\\\s.#]+[.])*[^\\\\s.#]*$')",message="with match: prefix, must be the beginning of a URI, for example com.example. (an empty uri matches every URI)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard, must be a URI in which an empty component stands for any, for example com..add",fieldPath=".uri"
type EventHistory struct {
	// uri or pattern of the topics.
	// +required
	// +kubebuilder:validation:MaxLength=255
	URI string `json:"uri"`
	// match specifies how uri is compared.
	// +optional
	// +kubebuilder:default=exact
	Match PatternMatch `json:"match,omitempty"`
	// limit is the number of events to keep, from 1 to 100000.
	// +optional
	// +kubebuilder:default=1000
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 100000",message="must be between 1 and 100000"
	Limit *int32 `json:"limit,omitempty"`
}
