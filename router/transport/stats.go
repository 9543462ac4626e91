package transport

import "sync/atomic"

// Stats holds the counters of a server's connections since it started. Fields may be read at any time. Byte counts include
// frame headers, and are taken before TLS encryption.
type Stats struct {
	Open        atomic.Int64  // currently open connections, including those in their handshake
	Accepted    atomic.Uint64 // connections that completed a handshake
	Refused     atomic.Uint64 // connections that did not complete a handshake, for any reason
	Overflows   atomic.Uint64 // connections dropped at HardLimit
	Stalls      atomic.Uint64 // connections dropped after WriteTimeout
	Silences    atomic.Uint64 // connections dropped by keepalive, and idle long-poll sessions
	Oversizes   atomic.Uint64 // connections dropped for a message above MaxMessage
	MessagesIn  atomic.Uint64
	MessagesOut atomic.Uint64
	BytesIn     atomic.Uint64
	BytesOut    atomic.Uint64

	// The following counters divide Refused by the setting that caused the refusal.
	RefusedFull    atomic.Uint64 // refused because of MaxConnections, the limit of open files or Server.SpareMemory
	RefusedAddress atomic.Uint64 // refused because of MaxPerAddress
	RefusedOrigin  atomic.Uint64 // refused because of Origins
	RefusedSlow    atomic.Uint64 // refused because of HandshakeTimeout

	// RefusedNoMemory counts the part of RefusedFull that Server.SpareMemory has caused.
	RefusedNoMemory atomic.Uint64

	// RefusedOther counts the failed handshakes that no more specific Refused counter covers.
	RefusedOther atomic.Uint64

	// Pauses counts how often a connection was not read for a while because it exceeded
	// MessageRate.
	Pauses atomic.Uint64

	// LoopStalls counts how often the event loop made no progress for 10 ms while it had work.
	LoopStalls atomic.Uint64

	// MemoryWaits counts how often reading a connection was paused because Config.Memory was used up. MemoryRefused counts
	// the connections and HTTP requests that failed for that reason: a large message stalled, the peer read its output too
	// slowly, or a request's body did not fit.
	MemoryWaits, MemoryRefused atomic.Uint64
	// Starved counts the connections that were dropped because their large message stalled while memory was short.
	// MemoryRefused includes them.
	Starved atomic.Uint64

	// opening counts the connections that are in their handshake or have not logged in yet; see openingMark.
	opening atomic.Int64
}
