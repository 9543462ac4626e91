package config

// Waiting is the former name of IsTemporary.
//
// Deprecated: Use IsTemporary.
func Waiting(err error) bool { return IsTemporary(err) }
