package meta

// Peers is the former name of ConnectedSessions.
//
// Deprecated: Use ConnectedSessions.
type Peers = ConnectedSessions
