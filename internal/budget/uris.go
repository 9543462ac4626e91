package budget

import (
	"fmt"
	"sync/atomic"
)

// bytesPerURI is the average size in bytes that a session's URIs may have when the session is at its limit of
// registrations or subscriptions.
const bytesPerURI = 1 << 10

// URIs limits the total size of the URIs of a session's registrations or subscriptions. It is safe for concurrent use.
type URIs struct {
	bytes *Budget // the total length of the session's URIs
	share *Share
	// itemSize is the memory that a registration or subscription needs besides its URI. items is the number of them.
	itemSize  int
	items     atomic.Int64
	kind      string
	limitName string
}

// NewURIs returns a URIs with room for maxItems URIs of average size, or without a limit if maxItems is 0. The memory is
// also charged to share. For error messages, kind names the items, and limit names the option that sets maxItems.
func NewURIs(maxItems int, share *Share, kind, limit string) *URIs {
	return &URIs{bytes: New(int64(maxItems)*bytesPerURI, nil), share: share, kind: kind, limitName: limit}
}

// WithItemSize makes each URI cost the given number of additional bytes of the shared memory budget, to cover its
// registration or subscription. It returns u, which must be unused.
func (u *URIs) WithItemSize(bytes int) *URIs {
	u.itemSize = bytes
	return u
}

// Take reserves memory for a URI. The error's text is meant for the client.
func (u *URIs) Take(uri string) error {
	if u.bytes.Take(len(uri)) != nil {
		return fmt.Errorf("the URIs of the %s of this session may have %d bytes in total, 1 KiB for each that %s allows: remove some, or use a pattern",
			u.kind, u.bytes.Limit(), u.limitName)
	}
	if err := u.share.Take(len(uri) + u.itemSize); err != nil {
		u.bytes.Give(len(uri))
		return err
	}
	u.items.Add(1)
	return nil
}

// Give releases the memory that Take reserved for uri.
func (u *URIs) Give(uri string) {
	u.bytes.Give(len(uri))
	u.share.Give(len(uri) + u.itemSize)
	u.items.Add(-1)
}

// Close releases all reserved memory. Take must not be called afterwards.
func (u *URIs) Close() {
	if u != nil {
		all := int(u.bytes.Used())
		u.bytes.Give(all)
		u.share.Give(all + u.itemSize*int(u.items.Swap(0)))
	}
}
