package control

import "time"

// RouterReconnection describes a reconnection to a router that was unreachable, after at least one of the two routers had
// declared the other gone. By the time it is reported, the other router has received this router's list of sessions again.
type RouterReconnection struct {
	// Heard is when the other router last answered before the break. Parted is when this router noticed that the links had
	// broken.
	Heard, Parted time.Time
	// DeclaredGone is true if the other router has declared this router gone, and so has published the testaments of its
	// sessions.
	DeclaredGone bool
	// Outnumbered is true if this router's side of the partition had at most half of the routers.
	Outnumbered bool
}
