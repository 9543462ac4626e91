package wire

// Fence asks the receiver to answer with FenceAck when it has handled all earlier frames of the sender.
type Fence struct {
	Number uint64
}

// Frame implements Message.
func (f Fence) Frame() Frame {
	return Frame{Kind: KindFence, number: f.Number}
}

// Fence returns the content of a frame of KindFence.
func (f *Frame) Fence() Fence {
	return Fence{Number: f.number}
}

// FenceAck confirms that a router has handled all frames that preceded the Fence frame with the same number.
type FenceAck struct {
	Number uint64
}

// Frame implements Message.
func (a FenceAck) Frame() Frame {
	return Frame{Kind: KindFenceAck, number: a.Number}
}

// FenceAck returns the content of a frame of KindFenceAck.
func (f *Frame) FenceAck() FenceAck {
	return FenceAck{Number: f.number}
}
