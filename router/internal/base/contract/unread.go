package contract

import "time"

// TokenHolder is an optional interface of a session.Handler whose client may have logged in with a token.
type TokenHolder interface {
	// TokenExpiry returns when the client's newest token expires, or the zero time if it has none.
	TokenExpiry() time.Time
}

// HeartbeatSender is an optional interface of a session.Conn that sends unsolicited pongs while its input is not read.
type HeartbeatSender interface {
	// SendsHeartbeats reports whether the client gets these pongs, which it does once it has pinged.
	SendsHeartbeats() bool
}

// StreamWindow is how many bytes of a call's progressive results may be on their way from one router to another.
const StreamWindow = 1 << 20

// SpareBufferReporter is an optional interface of a session.Conn that reports how much more it can buffer for a slow client.
type SpareBufferReporter interface {
	// SpareBuffer returns how many more bytes can be queued before the client is dropped. It returns 0 if the router's memory
	// is short.
	SpareBuffer() int64
}

// PauseAllower is an optional interface of a session.Conn that drops a client which stops reading.
type PauseAllower interface {
	// AllowPauses extends the time after which the client is dropped, because it reads a stream at its own pace.
	AllowPauses()
}
