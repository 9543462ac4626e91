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

// PieceAck acknowledges the start of a progressive call, and each Piece but the last. The caller's router may then send
// the next Piece.
type PieceAck struct {
	Number uint64
}

// Frame implements Message.
func (p PieceAck) Frame() Frame {
	return Frame{Kind: KindPieceAck, number: p.Number}
}

// PieceAck returns the content of a frame of KindPieceAck.
func (f *Frame) PieceAck() PieceAck {
	return PieceAck{Number: f.number}
}

// ResultsAck goes from the caller's router to the callee's, and allows further progressive results.
type ResultsAck struct {
	Number uint64
	// Bytes is the size of all results of the call that the caller has received.
	Bytes uint64
}

// Frame implements Message.
func (r ResultsAck) Frame() Frame {
	return Frame{Kind: KindResultsAck, number: r.Number, seq: r.Bytes}
}

// ResultsAck returns the content of a frame of KindResultsAck.
func (f *Frame) ResultsAck() ResultsAck {
	return ResultsAck{Number: f.number, Bytes: f.seq}
}
