package snapshot

// Book is the former name of Store.
//
// Deprecated: Use Store.
type Book = Store

// Door is the former name of ClusterInfo.
//
// Deprecated: Use ClusterInfo.
type Door = ClusterInfo

// NewBook is the former name of NewStore.
//
// Deprecated: Use NewStore.
func NewBook() *Store { return NewStore() }
