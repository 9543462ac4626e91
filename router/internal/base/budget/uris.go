package budget

import (
	"fmt"
	"sync/atomic"
)

// eachURI is the average size in bytes that a session's URIs may have when the session is at its limit of
// registrations or subscriptions.
const eachURI = 1 << 10

// URIs bounds the URIs of a session's registrations or subscriptions. It is safe for concurrent
// use.
type URIs struct {
	bytes *Budget // of the session
	share *Share
	// each is what an item takes besides its URI, and items their number.
	each  int
	items atomic.Int64
	kind  string
	limit string
}

// NewURIs bounds the URIs of at most most items, or of any number when that is 0. Their memory is
// taken from the share. Kind names the items, and limit the option that sets their number.
func NewURIs(most int, share *Share, kind, limit string) *URIs {
	return &URIs{bytes: New(int64(most)*eachURI, nil), share: share, kind: kind, limit: limit}
}

// WithItemSize makes each URI take further bytes from the share, for the item that it belongs to. It returns u, which
// must be unused.
func (u *URIs) WithItemSize(bytes int) *URIs {
	u.each = bytes
	return u
}

// Take reserves the memory of a URI. The error is a text for the client.
func (u *URIs) Take(uri string) error {
	if u.bytes.Take(len(uri)) != nil {
		return fmt.Errorf("the URIs of the %s of this session may have %d bytes in total, 1 KiB for each that %s allows: remove some, or use a pattern",
			u.kind, u.bytes.Limit(), u.limit)
	}
	if err := u.share.Take(len(uri) + u.each); err != nil {
		u.bytes.Give(len(uri))
		return err
	}
	u.items.Add(1)
	return nil
}

// Give returns what Take reserved for a URI.
func (u *URIs) Give(uri string) {
	u.bytes.Give(len(uri))
	u.share.Give(len(uri) + u.each)
	u.items.Add(-1)
}

// Close returns all reserved memory. Take must not be called afterwards.
func (u *URIs) Close() {
	if u != nil {
		all := int(u.bytes.Used())
		u.bytes.Give(all)
		u.share.Give(all + u.each*int(u.items.Swap(0)))
	}
}
