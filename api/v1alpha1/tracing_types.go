package v1alpha1

// Tracing sends spans of calls to an OpenTelemetry collector.
type Tracing struct {
	// endpoint is the URL of an OTLP/gRPC receiver, such as http://otel-collector.observability:4317. With https, its
	// certificate is verified against the system roots.
	// +required
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^\\\\s/?#@]+/?$')",message="must be the URL of an OTLP receiver, for example http://otel-collector.observability:4317"
	Endpoint string `json:"endpoint"`
	// samplingRatePerMillion is the number of calls to sample per million calls without a trace context, from 0 to
	// 1000000. Defaults to 0. Calls with a sampled context are always traced.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000000",message="must be between 0 and 1000000"
	SamplingRatePerMillion int32 `json:"samplingRatePerMillion,omitempty"`
}
