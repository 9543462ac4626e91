package v1alpha1

import "time"

const (
	// DefaultLinkTimeout is the default of linkTimeout, and its smallest value.
	DefaultLinkTimeout = 800 * time.Millisecond
	// MaxLinkTimeout is the largest value of linkTimeout.
	MaxLinkTimeout = 5 * time.Second
)
