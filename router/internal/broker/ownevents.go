package broker

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An event of the history can reach its own publisher in a replay, also in a later session and at another router. So an event
// that is published with exclude_me is stored with a sender id. That is the hash of the client's wampext.SubscriberKey if the
// session has sent one, and otherwise the session's id.
//
// The hash is cryptographic. A subscriber that could choose its sender id could find out which session has published an event.

// senderOption is the option key in which routers forward the sender id of a history event.
const senderOption = "sender"

// setSubscriberKey records the first wampext.SubscriberKey that the session sends. key may be empty.
func (c *Client) setSubscriberKey(key string) {
	if key == "" || c.subscriberKeyHash.Load() != 0 {
		return
	}
	sum := sha256.Sum256([]byte(key))
	c.subscriberKeyHash.Store(binary.BigEndian.Uint64(sum[:])%uint64(wamp.MaxID) + 1)
}

// senderID returns the sender id for the client's publications.
func (c *Client) senderID() uint64 {
	if hash := c.subscriberKeyHash.Load(); hash != 0 {
		return hash
	}
	return uint64(c.session.ID)
}

// isSender reports whether a sender id belongs to this client. id is 0 for an event without one. It may be called from any
// goroutine.
func (c *Client) isSender(id uint64) bool {
	return id != 0 && (id == uint64(c.session.ID) || id == c.subscriberKeyHash.Load())
}
