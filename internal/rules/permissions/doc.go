// Package permissions has the rules of a WampRealm's access that router and operator share: permissions with placeholders
// for a client's authid or attributes, advice on such permissions, and the grants that let other realms use its procedures.
package permissions
