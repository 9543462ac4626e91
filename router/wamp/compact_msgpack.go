package wamp

import "github.com/tinylib/msgp/msgp"

// The MessagePack header bytes of an empty list and an empty dictionary. For up to 15 elements, the count is added to that
// byte.
const (
	mpFixArray = 0x90
	mpFixMap   = 0x80
)

// decodeCompactMessagePack is the fast path of Decode for PUBLISH, CALL and YIELD with no options and a short list of
// arguments. For any other input it returns false and leaves m unchanged.
func decodeCompactMessagePack(b []byte, m *Message) bool {
	if len(b) < 2 {
		return false
	}
	t := MessageType(b[1])
	named := b[0] == mpFixArray+5 && (t == Publish || t == Call)
	if !named && (b[0] != mpFixArray+4 || t != Yield) {
		return false
	}
	var s msgpackSyntax
	request, i, why := s.uint(b, 2)
	if why != "" || request == 0 || request > uint64(MaxID) || i == len(b) || b[i] != mpFixMap {
		return false
	}
	options, uri := b[i:i+1:i+1], ""
	if i++; named {
		uri, i, why = s.str(b, i)
	}
	if why != "" || i == len(b) || b[i]&0xf0 != mpFixArray {
		return false
	}
	end, why := s.skip(b, i, MaxDepth)
	if why != "" || end != len(b) {
		return false
	}
	m.Type, m.Request, m.URI = t, ID(request), uri
	m.Dict, m.Payload = Dict{Format: MessagePack, Raw: options}, Payload{Format: MessagePack, Args: b[i:end:end]}
	return true
}

// appendCompactMessagePack is the fast path of Append for EVENT, INVOCATION and RESULT that have only positional arguments,
// already in MessagePack. It returns nil for any other message.
func appendCompactMessagePack(dst []byte, m *Message) []byte {
	p := &m.Payload
	if p.Format != MessagePack || p.Args == nil || p.Kwargs != nil || m.Dict.Raw != nil {
		return nil
	}
	last := m.Request
	switch m.Type {
	case Event:
		dst, last = msgp.AppendUint64(append(dst, mpFixArray+5, byte(Event)), uint64(m.ID)), m.Publication
	case Invocation:
		dst, last = msgp.AppendUint64(append(dst, mpFixArray+5, byte(Invocation)), uint64(m.Request)), m.ID
	case Result:
		dst = append(dst, mpFixArray+4, byte(Result))
	default:
		return nil
	}
	return append(append(msgp.AppendUint64(dst, uint64(last)), mpFixMap), p.Args...)
}
