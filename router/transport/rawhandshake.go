package transport

import (
	"fmt"
	"io"
	"net"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RawSocket handshake errors (WAMP basic profile, "RawSocket Transport").
const (
	rawErrSerializer  = 1
	rawErrLength      = 2
	rawErrReserved    = 3
	rawErrConnections = 4
)

var rawErrors = [...]string{
	rawErrSerializer:  "serializer unsupported",
	rawErrLength:      "maximum message length unacceptable",
	rawErrReserved:    "use of reserved bits",
	rawErrConnections: "maximum connection count reached",
}

// rawMinPeerLength is the smallest code for the maximum message length that a client's RawSocket handshake may announce.
// Code 0 means 512 bytes, which is too small for WELCOME.
const rawMinPeerLength = 1

// rawAccept answers a client's handshake, of which the first octet has been read. The serializer
// ids 1, 2 and 3 are those of wamp.Format. An invalid handshake is refused as soon as possible.
func rawAccept(nc net.Conn, cfg *Config) (wamp.Format, *rawFraming, error) {
	var b [3]byte
	n, err := io.ReadAtLeast(nc, b[:], 1)
	if err == nil {
		if err := rawCheck(nc, b); err != nil {
			return 0, nil, err
		}
		_, err = io.ReadFull(nc, b[n:])
	}
	if err != nil {
		return 0, nil, fmt.Errorf("reading the RawSocket handshake: %w", err)
	}
	if err := rawCheck(nc, b); err != nil {
		return 0, nil, err
	}
	format, length := wamp.Format(b[0]&0x0f), b[0]>>4
	own := rawLengthCode(cfg.MaxMessage)
	if _, err := nc.Write([]byte{rawMagic, own<<4 | byte(format), 0, 0}); err != nil {
		return 0, nil, fmt.Errorf("answering a RawSocket handshake: %w", err)
	}
	return format, newRawFraming(own, length), nil
}

// rawCheck sends an error reply and returns an error if b, the last three octets of a RawSocket handshake, is invalid. The
// two reserved octets need not have arrived: they are then zero, which is valid.
func rawCheck(nc net.Conn, b [3]byte) error {
	refusal := rawRefusal(b)
	if refusal == 0 {
		return nil
	}
	_, _ = nc.Write([]byte{rawMagic, refusal << 4, 0, 0})
	return fmt.Errorf("refused a RawSocket handshake: %s", rawErrors[refusal])
}

// rawRefusal returns the error code for the last three octets of a RawSocket handshake, or 0 if they are valid.
func rawRefusal(b [3]byte) byte {
	format, length := wamp.Format(b[0]&0x0f), b[0]>>4
	switch {
	case b[1] != 0 || b[2] != 0:
		return rawErrReserved
	case format < wamp.JSON || format > wamp.CBOR:
		return rawErrSerializer
	case length < rawMinPeerLength:
		return rawErrLength
	}
	return 0
}

// rawConnect performs the client's handshake.
func rawConnect(nc net.Conn, cfg *Config, format wamp.Format) (*rawFraming, error) {
	own := rawLengthCode(cfg.MaxMessage)
	if _, err := nc.Write([]byte{rawMagic, own<<4 | byte(format), 0, 0}); err != nil {
		return nil, fmt.Errorf("RawSocket handshake: %w", err)
	}
	var b [4]byte
	if _, err := io.ReadFull(nc, b[:]); err != nil {
		return nil, fmt.Errorf("RawSocket handshake: %w", err)
	}
	code := b[1] >> 4
	switch {
	case b[0] != rawMagic:
		return nil, fmt.Errorf("RawSocket handshake: the other side does not speak RawSocket")
	case b[1]&0x0f == 0 && code > 0 && int(code) < len(rawErrors):
		return nil, fmt.Errorf("RawSocket handshake refused: %s", rawErrors[code])
	case b[1]&0x0f == 0:
		return nil, fmt.Errorf("RawSocket handshake refused: error %d", code)
	case b[1]&0x0f != byte(format) || b[2] != 0 || b[3] != 0:
		return nil, fmt.Errorf("RawSocket handshake: the answer % x is invalid", b)
	}
	return newRawFraming(own, code), nil
}

func newRawFraming(own, peer byte) *rawFraming {
	return &rawFraming{max: rawLength(own), peerMax: rawLength(peer)}
}
