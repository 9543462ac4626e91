package v1alpha1

// CommonMetadata lists labels and annotations for every object that the operator creates for a WampCluster. An entry
// with the same key in spec.pod, spec.service or spec.monitoring takes precedence.
type CommonMetadata struct {
	// labels added to every object.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('wamp-operator.io/') && !(k in ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/component', 'app.kubernetes.io/managed-by']))",message="labels that begin with wamp-operator.io/, and name, instance, component and managed-by of app.kubernetes.io/, are set by the operator: remove them"
	Labels map[string]string `json:"labels,omitempty"`
	// annotations added to every object.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('wamp-operator.io/'))",message="annotations that begin with wamp-operator.io/ are reserved for the operator: choose another prefix"
	Annotations map[string]string `json:"annotations,omitempty"`
}
