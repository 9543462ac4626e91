package auth

import "sync/atomic"

// Version identifies one compilation of a realm's rules within the process. A cache stores it in place of a *Realm, which
// would keep outdated rules in memory for as long as the cache's session is idle. The zero value means no rules.
type Version uint64

var lastVersion atomic.Uint64

func nextVersion() Version { return Version(lastVersion.Add(1)) }

// Version returns the version of the rules. It is zero for a nil Realm.
func (r *Realm) Version() Version {
	if r == nil {
		return 0
	}
	return r.version
}
