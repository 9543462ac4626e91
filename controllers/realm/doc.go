// Package realm reconciles a WampRealm: it writes nothing but its status, which says what became
// of the declaration.
//
// This package is not a public API. Its released names keep working.
package realm
