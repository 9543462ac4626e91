package session

import "time"

// TokenHolder is an optional interface of a Handler whose client may have logged in with a token.
type TokenHolder interface {
	// TokenExpiry returns when the client's newest token expires, or the zero time if it has none.
	TokenExpiry() time.Time
}
