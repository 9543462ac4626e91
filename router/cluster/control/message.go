package control

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Message is a message on the control link between two replicas. Messages arrive in the order in
// which they were sent, or the link breaks.
type Message interface{ kind() MessageKind }

// MessageKind identifies the type of an encoded message.
type MessageKind uint8

// The kinds of messages. Their values are part of the protocol.
const (
	kindGreet MessageKind = iota + 1
	kindState
	kindLinkChange
	KindListChange
	kindWholeList
	kindPull
	kindAck
	kindSeal
	kindSealed
	kindClaim
	kindPromise
	kindOwned
	kindAsk
	kindGrant
	kindDecline
	kindSessionMessage
	kindKeptEventsRequest
	kindProbe
	kindProbed
	kindRevoke
	kindDeposed
	kindVoteRequest
	kindVote
	kindSwitchoverAsk
	kindSwitchoverAnswer
	kindSwitchoverCancel
	kindCalleePing
	kindCalleeAlive
	kindElectionNews
	kindLeaseAck
)

// Greet is the first control message on a new link between two routers. Have is the version of the receiver's registry
// records that the sender already holds.
type Greet struct {
	_     struct{} `cbor:",toarray"`
	Have  uint64
	State State
	// Linked are the other members that the sender has links to.
	Linked []member.ID
	Owned  []ownership
}

// stateChange announces that the sender became ready or started to drain.
type stateChange struct {
	_     struct{} `cbor:",toarray"`
	State State
}

// linkChange announces that the sender has lost its link to a member, or has one again.
type linkChange struct {
	_      struct{} `cbor:",toarray"`
	Member member.ID
	Lost   bool
}

// RecordsChange is an incremental update of the sender's sessions, registrations, subscriptions and testaments, from version
// From to version To.
type RecordsChange struct {
	From    uint64
	To      uint64
	Add     []registry.Record
	Remove  []registry.RecordKey
	encoded []byte // caches the encoding for all receivers
}

// WholeList carries all of the sender's records: sessions, registrations, subscriptions and testaments.
type WholeList struct {
	Version    uint64
	Records    []registry.Record
	encoded    []byte // set if the list was encoded in advance
	comparison *comparison
}

// pull requests all sessions, registrations, subscriptions and testaments of the receiving router. The answer is a
// WholeList.
type pull struct {
	_ struct{} `cbor:",toarray"`
}

// ack acknowledges the receiving router's registry changes up to Version. The sender uses them for routing from now on.
type ack struct {
	_       struct{} `cbor:",toarray"`
	Version uint64
}

// seal asks a router to give up the ownership of the hash slots in Slots, which the sender is acquiring. The receiver stops
// routing round-robin calls and approving registrations for their procedures.
type seal struct {
	_     struct{} `cbor:",toarray"`
	Claim uint64
	Slots registry.SlotSet
}

// slotReleaseReply confirms that the sender has given up the requested hash slots of procedures, and that all round-robin
// calls that it routed for them have arrived. RotationPositions holds its last round-robin positions.
type sealed struct {
	_     struct{} `cbor:",toarray"`
	Claim uint64
	Turns []turnRecord
}

// turnRecord is the last known position of a procedure's round-robin rotation.
type turnRecord struct {
	_         struct{} `cbor:",toarray"`
	Procedure procedureRef
	Epoch     uint64
	Seq       uint64
	Stamp     uint64
}

// claim asks a router to accept the sender as the new owner of the procedures in the hash slots Slots. Epoch is the
// generation number of that ownership; the receiver must refuse the decisions of earlier generations.
type claim struct {
	_     struct{} `cbor:",toarray"`
	Claim uint64
	Epoch uint64
	Slots registry.SlotSet
}

// slotClaimReply accepts the receiver as the new owner of the hash slots that it has requested, except for those in Refused.
// A slot is usually refused because the sender has accepted an equally new or newer owner. Version is the version of the
// sender's registry records, which include all registrations that earlier owners approved. RotationPositions holds the last
// round-robin positions that the sender has seen.
type promise struct {
	_       struct{} `cbor:",toarray"`
	Claim   uint64
	Refused []ownership
	Version uint64
	Turns   []turnRecord
}

// ownership identifies one period of ownership of a slot (a hash bucket of procedures). Epoch grows with each new owner.
type ownership struct {
	_     struct{} `cbor:",toarray"`
	Slot  registry.SlotID
	Epoch uint64
}

// Owned announces the hash slots for whose procedures the sender approves registrations and routes round-robin calls.
type Owned struct {
	_     struct{} `cbor:",toarray"`
	Slots []ownership
}

// registerRequest asks the router that owns a procedure to approve a registration.
type ask struct {
	_      struct{} `cbor:",toarray"`
	Ask    uint64
	Key    registry.RecordKey
	Invoke registry.Policy
}

// grant answers a registration request, either with the callee's sort key (Stamp) and the effective invocation policy, or
// with an error. NotOwner is true if the sender cannot decide for the procedure now. The receiver must then ask again later,
// or ask another router.
type grant struct {
	_        struct{} `cbor:",toarray"`
	Ask      uint64
	Key      registry.RecordKey
	NotOwner bool
	Epoch    uint64
	Stamp    uint64
	Invoke   registry.Policy
	Error    string
	// Text is the error's message or, on success, the registration ID that clients see.
	Text string
}

// decline informs the router that has approved a registration that the registration will not be made.
type decline struct {
	_   struct{} `cbor:",toarray"`
	Key registry.RecordKey
}

// SessionMessage carries opaque content about a session to the router to which that session is connected.
type SessionMessage struct {
	_       struct{} `cbor:",toarray"`
	Realm   string
	Session wamp.ID
	Content []byte
}

// KeptEventsRequest requests the receiver's retained events and event history of a realm. They are sent on the connection
// for calls.
type KeptEventsRequest struct {
	_     struct{} `cbor:",toarray"`
	Realm string
}

// probe asks a router for an answer. Since messages stay in order, the answer shows that all of that router's earlier
// messages have arrived.
type probe struct {
	_     struct{} `cbor:",toarray"`
	Probe uint64
}

// probed answers a probe message. Its arrival shows that all earlier messages of its sender have arrived.
type probed struct {
	_     struct{} `cbor:",toarray"`
	Probe uint64
}

// revoke orders the receiver to remove a registration that conflicts with another callee under the policy single.
type revoke struct {
	_     struct{} `cbor:",toarray"`
	Key   registry.RecordKey
	Stamp uint64
}

// deposed informs the receiver that the sender has accepted another router as the owner of the procedures in the hash slots
// Slots.
type deposed struct {
	_     struct{} `cbor:",toarray"`
	Slots []ownership
}

func (*Greet) kind() MessageKind { return kindGreet }

func (*stateChange) kind() MessageKind { return kindState }

func (*linkChange) kind() MessageKind { return kindLinkChange }

func (*RecordsChange) kind() MessageKind { return KindListChange }

func (*WholeList) kind() MessageKind { return kindWholeList }

func (*pull) kind() MessageKind { return kindPull }

func (*ack) kind() MessageKind { return kindAck }

func (*seal) kind() MessageKind { return kindSeal }

func (*sealed) kind() MessageKind { return kindSealed }

func (*claim) kind() MessageKind { return kindClaim }

func (*promise) kind() MessageKind { return kindPromise }

func (*Owned) kind() MessageKind { return kindOwned }

func (*ask) kind() MessageKind { return kindAsk }

func (*grant) kind() MessageKind { return kindGrant }

func (*decline) kind() MessageKind { return kindDecline }

func (*SessionMessage) kind() MessageKind { return kindSessionMessage }

func (*KeptEventsRequest) kind() MessageKind { return kindKeptEventsRequest }

func (*probe) kind() MessageKind { return kindProbe }

func (*probed) kind() MessageKind { return kindProbed }

func (*revoke) kind() MessageKind { return kindRevoke }

func (*deposed) kind() MessageKind { return kindDeposed }

// Append encodes a message: its kind, then CBOR, or for lists the format in encoding.go.
func Append(dst []byte, m Message) ([]byte, error) {
	switch m := m.(type) {
	case *RecordsChange:
		m.encode()
		return append(append(dst, byte(KindListChange)), m.encoded...), nil
	case *WholeList:
		if m.encoded != nil {
			return append(append(dst, byte(kindWholeList)), m.encoded...), nil
		}
		return m.append(append(dst, byte(kindWholeList))), nil
	}
	body, err := cbor.Marshal(m)
	if err != nil {
		return dst, fmt.Errorf("encoding %T: %w", m, err)
	}
	return append(append(dst, byte(m.kind())), body...), nil
}

// Parse decodes a message that Append has encoded.
func Parse(b []byte) (Message, error) {
	if len(b) == 0 {
		return nil, fmt.Errorf("empty control message")
	}
	var m Message
	switch MessageKind(b[0]) {
	case kindGreet:
		m = &Greet{}
	case kindState:
		m = &stateChange{}
	case kindLinkChange:
		m = &linkChange{}
	case KindListChange:
		return parseRecordsChange(b[1:])
	case kindWholeList:
		return parseWholeList(b[1:])
	case kindPull:
		m = &pull{}
	case kindAck:
		m = &ack{}
	case kindSeal:
		m = &seal{}
	case kindSealed:
		m = &sealed{}
	case kindClaim:
		m = &claim{}
	case kindPromise:
		m = &promise{}
	case kindOwned:
		m = &Owned{}
	case kindAsk:
		m = &ask{}
	case kindGrant:
		m = &grant{}
	case kindDecline:
		m = &decline{}
	case kindSessionMessage:
		m = &SessionMessage{}
	case kindKeptEventsRequest:
		m = &KeptEventsRequest{}
	case kindProbe:
		m = &probe{}
	case kindProbed:
		m = &probed{}
	case kindRevoke:
		m = &revoke{}
	case kindDeposed:
		m = &deposed{}
	case kindVoteRequest:
		m = &voteRequest{}
	case kindVote:
		m = &vote{}
	case kindSwitchoverAsk:
		m = &switchoverAsk{}
	case kindSwitchoverAnswer:
		m = &switchoverAnswer{}
	case kindSwitchoverCancel:
		m = &switchoverCancel{}
	case kindCalleePing:
		m = &calleePing{}
	case kindCalleeAlive:
		m = &calleeAlive{}
	case kindElectionNews:
		m = &electionNews{}
	case kindLeaseAck:
		m = &leaseAck{}
	default:
		return nil, fmt.Errorf("control message of kind %d is not known", b[0])
	}
	if err := decoding.Unmarshal(b[1:], m); err != nil {
		return nil, fmt.Errorf("control message %T: %w", m, err)
	}
	return m, checkSlots(m)
}

// decoding is a CBOR decoding mode whose limit on array elements is high enough for any member's messages.
var decoding = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 1 << 27}.DecMode()
	if err != nil {
		panic(err)
	}
	return mode
}()

// checkSlots returns an error if a message contains a hash slot number that is out of range.
func checkSlots(m Message) error {
	var list []ownership
	switch m := m.(type) {
	case *Greet:
		list = m.Owned
	case *Owned:
		list = m.Slots
	case *promise:
		list = m.Refused
	case *deposed:
		list = m.Slots
	}
	for _, o := range list {
		if o.Slot >= registry.SlotCount {
			return fmt.Errorf("%T names slot %d, there are %d", m, o.Slot, registry.SlotCount)
		}
	}
	return nil
}
