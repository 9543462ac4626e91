package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// HandshakeWait is how long a handshake may take.
const HandshakeWait = 3 * time.Second

// maxHandshake is the maximum size of a handshake message, in bytes.
const maxHandshake = 4<<10 + fullPadding

// Dialer opens connections to other replicas.
type Dialer interface {
	// Dial connects to the address at which a replica accepts links.
	Dial(ctx context.Context, address string) (net.Conn, error)
}

var errHandshakeTimeout = errors.New("connected, but the handshake got no answer (the router is frozen, or large packets are dropped)")

// Hello is the first frame on each connection of a link. The side that dialed sends it. The key 12 is reserved.
type Hello struct {
	// Least and Most are the lowest and the highest protocol version that the sender supports.
	Least   int       `cbor:"1,keyasint"`
	Cluster string    `cbor:"2,keyasint"`
	From    member.ID `cbor:"3,keyasint"`
	Replica string    `cbor:"4,keyasint"`
	To      member.ID `cbor:"5,keyasint"`
	// Link is the same random number on both connections of a link.
	Link  uint64 `cbor:"6,keyasint"`
	Calls bool   `cbor:"7,keyasint"`
	Most  int    `cbor:"8,keyasint"`
	// Relay, if set, asks the receiver to relay the connection to this member. All later bytes are forwarded to it.
	Relay member.ID `cbor:"9,keyasint,omitempty"`
	// RelayedBy is the name of the replica that relays this connection.
	RelayedBy string `cbor:"10,keyasint,omitempty"`
	// Move is true if this connection replaces a relayed connection of the existing link whose number is Link.
	Move bool `cbor:"11,keyasint,omitempty"`
	// Lifeline is true if this connection belongs to no link, and only shows when the receiver exits; see lifeline.go.
	Lifeline bool `cbor:"15,keyasint,omitempty"`
}

// versions returns the protocol versions that the sender supports.
func (h *Hello) versions() member.Versions {
	return member.Versions{Least: h.Least, Most: h.Most}
}

// paddedHello is a Hello with the fields that test a path for large packets; see padding.go.
type paddedHello struct {
	Hello
	Padding []byte `cbor:"13,keyasint,omitempty"`
	// LargePing asks the relaying router to test its own link to the target router with a ping that is larger than one
	// packet.
	LargePing bool `cbor:"14,keyasint,omitempty"`
}

// helloReply is the answer to Hello. The key 3 is reserved.
type helloReply struct {
	Refused string `cbor:"1,keyasint,omitempty"`
	// Protocol is the version that both sides use from now on.
	Protocol int `cbor:"2,keyasint,omitempty"`
	// Padding is filler that tests whether the network path carries large packets.
	Padding []byte `cbor:"4,keyasint,omitempty"`
	// Source is the address from which a lifeline has arrived.
	Source string `cbor:"5,keyasint,omitempty"`
}

func writeHandshake(s *stream, v any) error {
	b, err := cbor.Marshal(v)
	if err != nil {
		return err
	}
	frame := append([]byte{0, 0, byte(len(b) >> 8), byte(len(b))}, b...)
	_, err = s.conn.Write(frame)
	return err
}

func readHandshake(s *stream, v any) error {
	limit := s.in.max
	s.in.max = maxHandshake
	defer func() { s.in.max = limit }()
	b, err := s.in.next()
	if err != nil {
		return err
	}
	return cbor.Unmarshal(b, v)
}

// dialStream opens one connection of a link and performs the handshake.
func dialStream(ctx context.Context, f Dialer, addr string, config *tls.Config, h paddedHello) (*stream, error) {
	conn, err := dialWithin(ctx, f, addr)
	if err != nil {
		return nil, err
	}
	return clientHandshake(ctx, conn, config, h)
}

// clientHandshake performs the dialing side's handshake on a new connection, including TLS if config is not nil.
func clientHandshake(ctx context.Context, conn net.Conn, config *tls.Config, h paddedHello) (*stream, error) {
	bare := conn // conn may be reassigned to a TLS connection below
	defer context.AfterFunc(ctx, func() { _ = bare.SetDeadline(time.Unix(1, 0)) })()
	if config != nil {
		conn = tls.Client(socket.WrapForTLS(conn), config)
	}
	limit := uint32(maxControl)
	if h.Calls {
		limit = maxFrame
	}
	s := newStream(conn, limit)
	began := time.Now()
	if err := s.exchangeHello(h); err != nil {
		_ = conn.Close()
		// If the other side's handshake timeout expires first, this side sees a connection reset. Treat that as a timeout
		// too.
		if time.Since(began) > HandshakeWait-DialWait {
			return nil, fmt.Errorf("%w: %w", errHandshakeTimeout, err)
		}
		return nil, err
	}
	return s, nil
}

func (s *stream) exchangeHello(h paddedHello) error {
	if err := s.conn.SetDeadline(time.Now().Add(HandshakeWait)); err != nil {
		return err
	}
	if err := writeHandshake(s, h); err != nil {
		return err
	}
	var w helloReply
	if err := readHandshake(s, &w); err != nil {
		return err
	}
	if w.Refused != "" {
		return fmt.Errorf("refused by %s: %s", h.To, w.Refused)
	}
	if p := h.versions(); w.Protocol < p.Least || w.Protocol > p.Most {
		return fmt.Errorf("%s chose version %d of the link protocol, this router speaks %s", h.To, w.Protocol, p)
	}
	s.protocol = w.Protocol
	s.peerPadding = len(w.Padding)
	s.endToEnd = w.Source == s.conn.LocalAddr().String()
	return s.conn.SetDeadline(time.Time{})
}
