package wire

import (
	"bytes"
	"strconv"
)

// The names of the work queue, and of the pull consumer that all callees share.
const (
	Stream   = "calls"
	Consumer = "callees"
)

// jetStreamCodec makes calls through a work queue, from which each callee pulls one message at a time.
//
// It takes the way that costs the server least. A caller asks for no acknowledgement of its message, which begins with
// the subject for the result. A callee acknowledges a message and pulls the next one in a single request (+NXT).
type jetStreamCodec struct{ *natsCodec }

// pullToken completes the inbox to the subject at which a callee gets its messages.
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
