package contract

import "time"

// Reunion reports that this router has links again to a router that was out of reach, and that at least one of the two
// had declared the other one gone. The other router has this router's sessions again.
type Reunion struct {
	// Heard is when the other router last answered, and Parted when this one noticed that the links had broken.
	Heard, Parted time.Time
	// DeclaredGone reports that the other router has published the testaments of the sessions here.
	DeclaredGone bool
	// Outnumbered reports that this router was on a side with at most half of the routers.
	Outnumbered bool
}
