package transport

// HeartbeatSender is an optional interface of a session.Conn that sends unsolicited pongs while its input is not read.
type HeartbeatSender interface {
	// SendsHeartbeats reports whether the client gets these pongs, which it does once it has pinged.
	SendsHeartbeats() bool
}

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
