package wire

import (
	"strconv"
)

// Kind identifies the type of a frame.
type Kind uint8

// The kinds of frames. Their values are part of the protocol; 22 is reserved.
const (
	KindCall                  Kind = 1
	KindDispatchRequest       Kind = 2
	KindDispatchedCall        Kind = 3
	KindRouted                Kind = 4
	KindRefused               Kind = 5
	KindAnswer                Kind = 6
	KindEvent                 Kind = 7
	KindLinkLost              Kind = 8
	KindOpenCallsQuery        Kind = 9
	KindOpenCalls             Kind = 10
	KindCancel                Kind = 11
	KindPiece                 Kind = 12
	KindPieceAck              Kind = 13
	KindResultsAck            Kind = 14
	KindSlowSubscriber        Kind = 15
	KindSlowSubscriberCleared Kind = 16
	KindStoredEvent           Kind = 17
	KindFence                 Kind = 18
	KindFenceAck              Kind = 19
	KindOrderMarker           Kind = 20
	KindLoad                  Kind = 21
	KindCreditRequest         Kind = 23
	KindCredit                Kind = 24
	KindPathProbe             Kind = 25
	KindPathProbeAck          Kind = 26
	KindEndedCallsQuery       Kind = 27
	KindEndedCalls            Kind = 28
	KindTurnTaken             Kind = 29
	KindCalleeFrozen          Kind = 30
	KindNote                  Kind = 40
	KindEventsAck             Kind = 64
	KindFragment              Kind = 65
)

var kindNames = map[Kind]string{
	KindCall:                  "Call",
	KindDispatchRequest:       "DispatchRequest",
	KindDispatchedCall:        "DispatchedCall",
	KindRouted:                "Routed",
	KindRefused:               "Refused",
	KindAnswer:                "Answer",
	KindEvent:                 "Event",
	KindLinkLost:              "LinkLost",
	KindOpenCallsQuery:        "OpenCallsQuery",
	KindOpenCalls:             "OpenCalls",
	KindCancel:                "Cancel",
	KindPiece:                 "Piece",
	KindPieceAck:              "PieceAck",
	KindResultsAck:            "ResultsAck",
	KindSlowSubscriber:        "SlowSubscriber",
	KindSlowSubscriberCleared: "SlowSubscriberCleared",
	KindStoredEvent:           "StoredEvent",
	KindFence:                 "Fence",
	KindFenceAck:              "FenceAck",
	KindOrderMarker:           "OrderMarker",
	KindLoad:                  "Load",
	KindCreditRequest:         "CreditRequest",
	KindCredit:                "Credit",
	KindPathProbe:             "PathProbe",
	KindPathProbeAck:          "PathProbeAck",
	KindEndedCallsQuery:       "EndedCallsQuery",
	KindEndedCalls:            "EndedCalls",
	KindTurnTaken:             "TurnTaken",
	KindCalleeFrozen:          "CalleeFrozen",
	KindNote:                  "Note",
	KindEventsAck:             "EventsAck",
	KindFragment:              "Fragment",
}

// String returns the name of the kind's type.
func (k Kind) String() string {
	name, ok := kindNames[k]
	if ok {
		return name
	}
	return "kind " + strconv.Itoa(int(k))
}
