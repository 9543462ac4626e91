package auth

// Stands is the former name of StillAdmits.
//
// Deprecated: Use StillAdmits.
func (r *Realm) Stands(id Identity) bool { return r.StillAdmits(id) }
