package outgoing

import (
	"net/http"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// messageOverhead is the memory of a message besides its content, in bytes.
const messageOverhead = 256

// jsonHeader is the header of all requests whose body is an event or call in JSON. They share this map.
var jsonHeader = http.Header{"Content-Type": {"application/json"}}

// message is an event or a call, in any serialization.
type message struct {
	uri     string
	details wamp.Dict
	payload wamp.Payload
}

func (m *message) size() int {
	return messageOverhead + len(m.uri) + len(m.details.Raw) + m.payload.Size()
}

// clone returns a deep copy of m, which stays valid after the buffer that m was decoded from is reused.
func (m *message) clone() message {
	return message{strings.Clone(m.uri), m.details.Clone(), m.payload.Clone()}
}

// maxConverted limits the size of a payload after conversion to JSON, which can make it six times larger. The limit leaves
// room for the largest WAMP message in base64.
const maxConverted = 24 << 20

// encode returns the message as a JSON object, with its URI in the field uriField.
func (m *message) encode(uriField string) ([]byte, error) {
	payload, err := m.payload.InWithin(wamp.JSON, maxConverted)
	if err != nil {
		return nil, err
	}
	if payload.Args == nil {
		payload.Args = []byte("[]")
	}
	if payload.Kwargs == nil {
		payload.Kwargs = []byte("{}")
	}
	w := wamp.StartDict(wamp.JSON, make([]byte, 0, messageOverhead+payload.Size()))
	w.Str(uriField, m.uri)
	w.Value("args", wamp.Value{Format: wamp.JSON, Raw: payload.Args})
	w.Value("kwargs", wamp.Value{Format: wamp.JSON, Raw: payload.Kwargs})
	if !m.details.Empty() {
		w.Value("details", wamp.Value{Format: m.details.Format, Raw: m.details.Raw})
	}
	return w.Dict().Raw, nil
}
