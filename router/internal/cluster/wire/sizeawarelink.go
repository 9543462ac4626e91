package wire

// SizeAwareLink is an optional interface of a registry.Link that keeps room for small frames while large ones fill it.
type SizeAwareLink interface {
	// FullFor reports whether a frame of about size bytes should wait.
	FullFor(size int) bool
}
