package wamptest

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Handler implements the methods of session.Handler other than Handle, Forget and Leave, for a fake that embeds it. It is
// always ready for a call, and has no open calls.
type Handler struct {
	// Refuse is Session.Refuse of the fake's session. It is needed only if the session refuses a call.
	Refuse func(of wamp.MessageType, request wamp.ID, uri, text string)
}

func (h Handler) RefuseCall(m *wamp.Message, uri, text string) {
	h.Refuse(wamp.Call, m.Request, uri, text)
}

func (Handler) RateExempt() bool                            { return false }
func (Handler) WarnOfRate() bool                            { return false }
func (Handler) BeforeFirstRequest()                         {}
func (Handler) CallReady(*wamp.Message) bool                { return true }
func (Handler) CallTimeout(*wamp.Message) time.Duration     { return 0 }
func (Handler) CallIsOpen(wamp.ID) bool                     { return false }
func (Handler) OpenCalls() int                              { return 0 }
func (Handler) HasOpenInvocations() bool                    { return false }
func (Handler) IsLeaseRenewal(*wamp.Message) bool           { return false }
func (Handler) TokenExpiry() time.Time                      { return time.Time{} }
func (Handler) PrepareSubscribe(*wamp.Message)              {}
func (Handler) PublishRefused(_, _ string)                  {}
func (Handler) OnOversizedMessage(*transport.OversizeError) {}
func (Handler) WithdrawCalls()                              {}
func (Handler) GoodbyeSent()                                {}
func (Handler) EndCalls()                                   {}
func (Handler) ConnectionEnded()                            {}
