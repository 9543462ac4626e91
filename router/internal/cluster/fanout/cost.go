package fanout

// Work is measured in units. One unit is the delivery of a small event to one subscriber, about 0.1 µs
// without the write.
const (
	// bytesPerDelivery weights events by size: every bytesPerDelivery bytes cost as much as one more delivery to each
	// subscriber.
	bytesPerDelivery = 256
	// bytesPerUnit is the number of bytes on the link that cost one unit, the work of one small delivery.
	bytesPerUnit = 8

	// maxInlineSubscribers and maxInlineDeliveries limit the events that the reader of a link between routers delivers
	// itself. An event with a larger fan-out is queued for another goroutine.
	maxInlineSubscribers = 256
	maxInlineDeliveries  = 1024
	// inlineWindow limits the events that the reader of a link between routers delivers itself. Once the estimated work for
	// a realm's unconfirmed events exceeds it, further events are queued for another goroutine. It equals 128 KiB, or about
	// 2 ms.
	inlineWindow = 16 << 10
	// window limits the estimated work for the events that a realm has sent to another router, and whose delivery is not
	// confirmed yet. It equals 2 MiB, or some tens of milliseconds. The last event may exceed it.
	window = 256 << 10
)

// Cost holds the inputs for estimating how much work an event causes at the receiving router.
type Cost struct {
	// Subscribers is the number of matching subscriptions at the receiving router.
	Subscribers int
	// Bytes is the size of the event's frame on the link.
	Bytes int
}

func (c Cost) deliveries() uint64 {
	return uint64(max(1, c.Subscribers)) * uint64(1+c.Bytes/bytesPerDelivery)
}

func (c Cost) workUnits() uint64 { return c.deliveries() + uint64(c.Bytes/bytesPerUnit) }

// heavy reports whether the event has too large a fan-out to be delivered by the goroutine that reads the link between the
// routers.
func (c Cost) heavy() bool {
	return c.Subscribers > maxInlineSubscribers || c.deliveries() > maxInlineDeliveries
}

// Header holds the flow-control fields in an event's frame between routers. A router without flow control sends the zero
// Header: the link's reader then delivers the event, and does not confirm it.
type Header struct {
	// Position is the running total of the estimated work for the realm's events on the link, up to and including this
	// event. Its unit is one delivery of a small event.
	Position uint64
	// Queued is true if the link's reader must queue the event for another goroutine to deliver.
	Queued bool
	// Confirm is true if the receiver must confirm the event although it is not queued. Queued events are always confirmed.
	Confirm bool
}
