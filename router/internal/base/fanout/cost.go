package fanout

// Work is measured in units. One unit is the delivery of a small event to one subscriber, about 0.1 µs
// without the write.
const (
	// bytesPerDelivery is how many bytes of an event count as a further delivery to each subscriber.
	bytesPerDelivery = 256
	// bytesPerUnit is how many bytes on the link count as a unit.
	bytesPerUnit = 8

	// maxInlineSubscribers and maxInlineDeliveries bound the work of a link's reader for one event.
	maxInlineSubscribers = 256
	maxInlineDeliveries  = 1024
	// inlineWindow bounds that work for all unconfirmed events of a realm: 128 KiB, or about 2 ms.
	inlineWindow = 16 << 10
	// window bounds the unconfirmed events of a realm: 2 MiB, or some tens of milliseconds. The last event may
	// exceed it.
	window = 256 << 10
)

// Cost is what an event costs the router that receives it.
type Cost struct {
	// Subscribers is the number of matching subscriptions at that router.
	Subscribers int
	// Bytes is the size of the frame.
	Bytes int
}

func (c Cost) deliveries() uint64 {
	return uint64(max(1, c.Subscribers)) * uint64(1+c.Bytes/bytesPerDelivery)
}

func (c Cost) units() uint64 { return c.deliveries() + uint64(c.Bytes/bytesPerUnit) }

// heavy reports whether the event is too much work for a link's reader.
func (c Cost) heavy() bool {
	return c.Subscribers > maxInlineSubscribers || c.deliveries() > maxInlineDeliveries
}

// Header is what the frame of an event carries for this package. The zero Header is that of a router without
// windows: the event is delivered inline and not confirmed.
type Header struct {
	// Position is the sum of the units of the realm's events on the link, up to and including this one.
	Position uint64
	// Queued takes the event off the link's reader.
	Queued bool
	// Confirm asks for the confirmation of an inline event. Queued events are always confirmed.
	Confirm bool
}
