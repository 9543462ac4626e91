// Package wire defines and sends the frames that routers exchange on the connection for calls and events.
//
// Each kind of frame has a type, such as [Call] or [Answer], whose comment says who sends it to whom. Its method
// Frame returns the [Frame] to send. A receiver switches on Frame.Kind, and calls the method of the same name to
// get the type back:
//
//	wire.Send(to, via, wire.Fence{Number: 7})
//
//	case wire.KindFence:
//		fence := f.Fence()
//
// The kinds that every call needs also have a method Fill, which writes into a frame and so avoids copies.
//
// # Encoding
//
// All kinds have the same layout, which [Append] describes. A kind uses the frame fields that it needs and leaves the others
// zero. Only this package knows which frame field holds which field of a message. Payloads keep the serialization of their
// client and are not decoded. The types are values and refer to the bytes that were parsed, so a frame is sent and received
// without a copy of its payload.
//
// # Compatibility
//
// Routers of two releases share a cluster during an upgrade. So a kind keeps its number and its use of the frame fields, and
// the files in testdata pin the bytes of each kind for each version. A receiver ignores unknown kinds and unused frame
// fields. A new message field therefore goes into a frame field that its kind does not use yet, and its zero value must
// select the behavior of older routers. A sender that depends on a new field checks the version of the link first.
//
// Frames identify routers by registry.Member.Hash, callees by the unique timestamp of their registration (the stamp), and
// calls by the number that the caller's router has given them.
package wire
