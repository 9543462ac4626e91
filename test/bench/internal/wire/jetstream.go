package wire

import (
	"bytes"
	"strconv"
)

// Stream and Consumer name the JetStream work queue and the pull consumer that all callees share.
const (
	Stream   = "calls"
	Consumer = "callees"
)

// jetStreamCodec makes calls through a work queue, from which each callee pulls one message at a time.
//
// It uses JetStream in the way that costs the server least. A caller requests no acknowledgment, and puts the reply
// subject at the start of its message. A callee acknowledges a message and pulls the next in one request (+NXT).
type jetStreamCodec struct{ *natsCodec }

// pullToken is appended to a callee's inbox prefix to form the subject on which the callee receives pulled messages.
const pullToken = "pull"

func (c jetStreamCodec) Serve(dst []byte) []byte {
	dst = append(dst, "PUB $JS.API.CONSUMER.MSG.NEXT."+Stream+"."+Consumer+" "...)
	dst = append(dst, c.inbox...)
	return append(dst, pullToken+" 0\r\n\r\nPING\r\n"...)
}

func (c jetStreamCodec) Call(dst []byte, id uint64) []byte {
	var buffer [16]byte
	token := strconv.AppendUint(buffer[:0], id, 36)
	dst = append(dst, "PUB "+Procedure+" "...)
	dst = strconv.AppendInt(dst, int64(len(c.inbox)+len(token)+len(" ")+len(c.text)), 10)
	dst = append(dst, "\r\n"...)
	dst = append(dst, c.inbox...)
	dst = append(dst, token...)
	dst = append(dst, ' ')
	dst = append(dst, c.text...)
	return append(dst, "\r\n"...)
}

func (c jetStreamCodec) Answer(dst []byte, m *Message) []byte {
	subject, payload, _ := bytes.Cut(m.Rest, []byte(" "))
	dst = c.natsCodec.Answer(dst, &Message{Reply: subject, Rest: payload})
	dst = append(dst, "PUB "...)
	dst = append(dst, m.Reply...)
	dst = append(dst, ' ')
	dst = append(dst, c.inbox...)
	return append(dst, pullToken+" 4\r\n+NXT\r\n"...)
}
