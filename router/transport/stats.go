package transport

import "sync/atomic"

// Stats has the totals of a server's connections since it started. Fields may be read at any time.
// Bytes include frame headers; with TLS they are those before encryption.
type Stats struct {
	Open        atomic.Int64  // connections now, those in their handshake included
	Accepted    atomic.Uint64 // connections that completed a handshake
	Refused     atomic.Uint64 // connections that did not complete one, for any reason
	Overflows   atomic.Uint64 // dropped at HardLimit
	Stalls      atomic.Uint64 // dropped after WriteTimeout
	Silences    atomic.Uint64 // dropped by keepalive, or long-poll sessions without requests
	Oversizes   atomic.Uint64 // dropped for a message above MaxMessage
	MessagesIn  atomic.Uint64
	MessagesOut atomic.Uint64
	BytesIn     atomic.Uint64
	BytesOut    atomic.Uint64

	// Of those in Refused, the ones that a limit refused:
	RefusedFull    atomic.Uint64 // MaxConnections
	RefusedAddress atomic.Uint64 // MaxPerAddress
	RefusedOrigin  atomic.Uint64 // Origins
	RefusedSlow    atomic.Uint64 // HandshakeTimeout

	// RefusedOther counts the handshakes that failed for none of these reasons.
	RefusedOther atomic.Uint64

	// Pauses counts how often a connection was not read for a while because it exceeded
	// MessageRate.
	Pauses atomic.Uint64

	// LoopStalls counts how often the event loop made no progress for 10 ms while it had work.
	LoopStalls atomic.Uint64

	// MemoryWaits counts how often a connection was not read for a while because Memory was used
	// up. MemoryRefused counts what ended because of it: connections whose large message stalled or
	// that read too little of their backlog, and long-poll requests.
	MemoryWaits, MemoryRefused atomic.Uint64
	Starved                    atomic.Uint64 // part of MemoryRefused: messages that stalled
}
