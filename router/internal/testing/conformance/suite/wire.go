package suite

import (
	"encoding/binary"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func RawHead(n int) string { return string([]byte{0, byte(n >> 16), byte(n >> 8), byte(n)}) }

// RawFrame returns the message with its RawSocket length prefix.
func RawFrame(message string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(message)))) + message
}

// Hello holds the bytes of a RawSocket handshake for MessagePack, followed by the HELLO of a caller for realm1.
var Hello = "\x7f\xf2\x00\x00" + RawFrame("\x93\x01\xa6realm1\x81\xa5roles\x81\xa6caller\x80")

const UpgradeToJSON = "GET /ws HTTP/1.1\r\nHost: router\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
	"Sec-WebSocket-Key: c2l4dGVlbiBsZXR0ZXJzLg==\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: wamp.2.json\r\n\r\n"

// Request sends a request and returns its answer.
func Request(t *testing.T, conn transport.Conn, m *wamp.Message) *wamptest.Message {
	t.Helper()
	if err := conn.Send(m); err != nil {
		t.Fatal(err)
	}
	return wamptest.Read(t, conn)
}
