// Package fanout keeps the events between two routers from delaying anything else on their link.
//
// Calls, answers and events share one connection and one reader, which keeps the messages of a session in
// order. But one event can be thousands of deliveries. So the sender estimates the [Cost] of each event, and
// sends it in one of two ways:
//
//   - Inline: the link's reader delivers it. That is for events with few subscribers, while their realm has
//     little under way on the link.
//   - Queued: the reader copies it to a queue of its realm ([Inbox]), and another goroutine delivers it. Later
//     frames overtake it.
//
// The receiver confirms what it has delivered. Each realm has a window on each link ([Outbox]), which bounds
// the cost of its unconfirmed events, and so both its queue and its bytes ahead of other frames. When the
// window is full, the publishers of that realm wait, and no others.
//
// An inline event has at most 256 subscribers and 256 KiB for all of them. A window is about 2 MiB or 260,000
// deliveries. The estimate leaves out conversion and compression, which the reader passes on to the subscribers' sessions
// beyond backlog.LinkWork.
//
// # Order
//
// The events of a realm arrive in the order in which they were sent: while one is queued and unconfirmed, none
// is sent inline. The other messages of a session stay behind its events because the session waits, before it
// sends them, until its queued events are confirmed ([Publisher.AwaitDelivery]). So a publisher pays for its
// fan-out at another router as it does at its own.
package fanout
