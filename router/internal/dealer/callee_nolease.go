package dealer

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// refuseRegister answers a REGISTER with ERROR. If mayHaveLease is false, this project's client libraries also get the
// detail wampext.NoLease, so that their background job does not wait for this procedure's lease.
func (cl *calleeSide) refuseRegister(request wamp.ID, uri, text string, mayHaveLease bool) {
	s := cl.session
	if !mayHaveLease && s.RepeatsCalls() {
		err := s.Send(&wamp.Message{
			Type: wamp.Error, Of: wamp.Register, Request: request, URI: uri,
			Dict:    wamp.MustDict(s.Format(), map[string]any{wampext.NoLease: true}),
			Payload: wamp.MustPayload(s.Format(), []any{strings.ToValidUTF8(text, "?")}, nil),
		})
		if err == nil {
			return
		}
	}
	s.Refuse(wamp.Register, request, uri, text)
}
