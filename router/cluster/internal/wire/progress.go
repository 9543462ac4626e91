package wire

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Piece goes from the caller's router to the callee's, with a further piece of a progressive call.
type Piece struct {
	Number uint64
	// Flags holds the call's options as bits, such as whether further pieces follow; see calls.CallFlags.
	Flags   uint8
	Details wamp.Dict
	Payload wamp.Payload
}

// Frame implements Message.
func (p Piece) Frame() Frame {
	return Frame{Kind: KindPiece, number: p.Number, flags: p.Flags, details: p.Details, payload: p.Payload}
}

// Piece returns the content of a frame of KindPiece.
func (f *Frame) Piece() Piece {
	return Piece{Number: f.number, Flags: f.flags, Details: f.details, Payload: f.payload}
}

// PieceTaken acknowledges the start of a progressive call, and each Piece but the last. The caller's router may then send
// the next Piece.
type PieceTaken struct {
	Number uint64
}

// Frame implements Message.
func (p PieceTaken) Frame() Frame {
	return Frame{Kind: KindPieceTaken, number: p.Number}
}

// PieceTaken returns the content of a frame of KindPieceTaken.
func (f *Frame) PieceTaken() PieceTaken {
	return PieceTaken{Number: f.number}
}

// ResultsTaken goes from the caller's router to the callee's, and allows further progressive results.
type ResultsTaken struct {
	Number uint64
	// Bytes is the size of all results of the call that the caller has received.
	Bytes uint64
}

// Frame implements Message.
func (r ResultsTaken) Frame() Frame {
	return Frame{Kind: KindResultsTaken, number: r.Number, seq: r.Bytes}
}

// ResultsTaken returns the content of a frame of KindResultsTaken.
func (f *Frame) ResultsTaken() ResultsTaken {
	return ResultsTaken{Number: f.number, Bytes: f.seq}
}
