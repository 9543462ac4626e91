// Package secrets watches individual Secrets by name, such as those that realms refer to. The operator therefore sees no
// other Secrets, and needs no informer cache for them. The watches deliver only metadata, and callers read a Secret's data
// when they need it.
//
// Every change of a watched Secret is followed by at least one notification, even if the change happens while the watch is
// broken. Notifications may be duplicated.
package secrets
