package wamp

import "github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"

// decodeCompactJSON is the fast path of Decode for PUBLISH, CALL and YIELD in JSON without white space between their
// elements, which make up most of a router's input. For any other input it returns false and leaves m unchanged.
func decodeCompactJSON(b []byte, m *Message) bool {
	end := len(b) - 1
	if end < len("[70,1,{}") || b[end] != ']' {
		return false
	}
	var t MessageType
	switch string(b[:4]) {
	case "[16,":
		t = Publish
	case "[48,":
		t = Call
	case "[70,":
		t = Yield
	default:
		return false
	}
	b = b[:end]
	request, i, why := jsonSyntax{}.uint(b, 4)
	if why != "" || request == 0 || request > uint64(MaxID) {
		return false
	}
	options, i := compactElement(b, i, '{')
	if options == nil {
		return false
	}
	var uri string
	if t != Yield {
		if i+1 >= end || b[i] != ',' {
			return false
		}
		if uri, i, why = (jsonSyntax{}).str(b, i+1); why != "" {
			return false
		}
	}
	var p Payload
	if p.Args, i = compactElement(b, i, '['); p.Args != nil {
		p.Format = JSON
		p.Kwargs, i = compactElement(b, i, '{')
	}
	if i != end {
		return false
	}
	m.Type, m.Request, m.Dict, m.URI, m.Payload = t, ID(request), Dict{Format: JSON, Raw: options}, uri, p
	return true
}

// compactElement validates and returns the list or dictionary after the comma at b[i], and the offset of its end. If there
// is no valid element that begins with the given opening bracket, it returns nil and i.
func compactElement(b []byte, i int, opening byte) (raw []byte, next int) {
	if i+2 >= len(b) || b[i] != ',' || b[i+1] != opening {
		return nil, i
	}
	if closing := opening + 2; b[i+2] == closing {
		next = i + 3
	} else if next = scan.JSON(b, i+1); next == scan.Unsure {
		return nil, i
	}
	return b[i+1 : next : next], next
}

// appendCompactJSON is the fast path of Append for EVENT, INVOCATION and RESULT whose parts are already in JSON. It returns
// nil for any other message.
func appendCompactJSON(dst []byte, m *Message) []byte {
	p := &m.Payload
	if p.Format != JSON || len(p.Args) == 0 || p.Args[0] != '[' || m.Dict.Raw != nil && m.Dict.Format != JSON {
		return nil
	}
	switch m.Type {
	case Event:
		dst = appendID(appendID(append(dst, "[36,"...), m.ID), m.Publication)
	case Invocation:
		dst = appendID(appendID(append(dst, "[68,"...), m.Request), m.ID)
	case Result:
		dst = appendID(append(dst, "[50,"...), m.Request)
	default:
		return nil
	}
	if m.Dict.Raw == nil {
		dst = append(dst, "{},"...)
	} else {
		dst = append(append(dst, m.Dict.Raw...), ',')
	}
	if dst = append(dst, p.Args...); p.Kwargs != nil {
		dst = append(append(dst, ','), p.Kwargs...)
	}
	return append(dst, ']')
}
