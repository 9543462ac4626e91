// Package fanout keeps the events between two routers from delaying anything else on their link.
//
// Calls, answers and events share one connection and one reader, which keeps the messages of a session in
// order. But one event can be thousands of deliveries. So the sender estimates the [Cost] of each event, and
// sends it in one of two ways:
//
//   - Inline: the link's reader delivers it. That is for events with few subscribers, while their realm has
//     few unconfirmed events on the link.
//   - Queued: the reader copies it to a queue of its realm ([Inbox]), and another goroutine delivers it. Later
//     frames overtake it.
//
// The receiver confirms the events that it has delivered. Each realm has a flow-control window on each link ([Outbox]). The
// window bounds the cost of the realm's unconfirmed events, and so both the receiver's queue and the bytes ahead of other
// frames. When the window is full, only the publishers of that realm wait.
//
// The link's reader itself delivers an event only if it has at most 256 subscribers and 256 KiB for all of them. A
// flow-control window is about 2 MiB or 260,000 deliveries. The estimate of an event's cost leaves out conversion and
// compression: beyond backlog.MaxLinkEncodeBytes, the reader leaves that work to the subscribers' sessions.
//
// # Order
//
// The events of a realm arrive in the order in which they were sent: no event is sent inline while a queued event is
// unconfirmed. A session's other messages cannot overtake its events, because the session first waits until its queued
// events are confirmed ([Publisher.AwaitDelivery]). So a large fan-out slows its publisher down at another router just as at
// its own.
package fanout
