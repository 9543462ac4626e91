package wire

import (
	"strconv"
)

// Kind identifies the type of a frame.
type Kind uint8

// The kinds of frames. Their values are part of the protocol; 22 is reserved.
const (
	KindCall           Kind = 1
	KindDeal           Kind = 2
	KindTurn           Kind = 3
	KindRouted         Kind = 4
	KindRefused        Kind = 5
	KindAnswer         Kind = 6
	KindEvent          Kind = 7
	KindLost           Kind = 8
	KindOpenCallsQuery Kind = 9
	KindOpenCalls      Kind = 10
	KindCancel         Kind = 11
	KindPiece          Kind = 12
	KindPieceTaken     Kind = 13
	KindResultsTaken   Kind = 14
	KindSlow           Kind = 15
	KindSlowOver       Kind = 16
	KindKeep           Kind = 17
	KindFence          Kind = 18
	KindFenced         Kind = 19
	KindMark           Kind = 20
	KindLoad           Kind = 21
	KindCreditRequest  Kind = 23
	KindCredit         Kind = 24
	KindRecall         Kind = 25
	KindRecalled       Kind = 26
	KindAudit          Kind = 27
	KindOver           Kind = 28
	KindNote           Kind = 40
	KindDelivered      Kind = 64
	KindFragment       Kind = 65
)

var kindNames = map[Kind]string{
	KindCall:           "Call",
	KindDeal:           "Deal",
	KindTurn:           "Turn",
	KindRouted:         "Routed",
	KindRefused:        "Refused",
	KindAnswer:         "Answer",
	KindEvent:          "Event",
	KindLost:           "Lost",
	KindOpenCallsQuery: "OpenCallsQuery",
	KindOpenCalls:      "OpenCalls",
	KindCancel:         "Cancel",
	KindPiece:          "Piece",
	KindPieceTaken:     "PieceTaken",
	KindResultsTaken:   "ResultsTaken",
	KindSlow:           "Slow",
	KindSlowOver:       "SlowOver",
	KindKeep:           "Keep",
	KindFence:          "Fence",
	KindFenced:         "Fenced",
	KindMark:           "Mark",
	KindLoad:           "Load",
	KindCreditRequest:  "CreditRequest",
	KindCredit:         "Credit",
	KindRecall:         "Recall",
	KindRecalled:       "Recalled",
	KindAudit:          "Audit",
	KindOver:           "Over",
	KindNote:           "Note",
	KindDelivered:      "Delivered",
	KindFragment:       "Fragment",
}

// String returns the name of the kind's type.
func (k Kind) String() string {
	name, ok := kindNames[k]
	if ok {
		return name
	}
	return "kind " + strconv.Itoa(int(k))
}
