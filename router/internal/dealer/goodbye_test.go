package dealer

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Once the router has sent GOODBYE to a callee, its open calls fail at once, and its queued calls are offered to other callees.
func TestDismissed(t *testing.T) {
	p := newPair(t, map[string]any{"concurrency": 1})
	p.call(1, nil)
	p.call(2, nil)
	p.callee.GoodbyeSent()
	sent := p.caller.conn.Sent()
	if types(sent) != "ERROR ERROR" || sent[0].URI != wamp.ErrCanceled || sent[1].URI != wamp.ErrNoAvailableCallee {
		t.Errorf("the caller was sent %s, want the errors canceled and no_available_callee", types(sent))
	}
	if _, open := p.callee.OpenCalls(); open != 0 {
		t.Errorf("%d invocations are open, want 0", open)
	}
	p.yield(1)
	p.callee.Leave()
	p.expect(t, "", "INVOCATION")
}

// A call with invalid payload passthru options is refused, so that its payload never reaches the callee as an ordinary one.
func TestPassthruSaidWrongly(t *testing.T) {
	for _, options := range []map[string]any{
		{"ppt_scheme": 1}, {"ppt_serializer": "cbor"}, {"ppt_cipher": "x"}, {"ppt_keyid": "1", "ppt_scheme": ""},
	} {
		p := newPair(t, nil)
		p.call(1, options)
		if sent := p.caller.conn.Sent(); types(sent) != "ERROR" || sent[0].URI != wamp.ErrInvalidArgument {
			t.Errorf("%v: sent %s, want the error invalid_argument", options, types(sent))
		}
		p.expect(t, "", "")
	}
}
