package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Cancel handles CANCEL (WAMP advanced profile, "Call Canceling"). A CANCEL of a call that has
// ended is ignored.
func (cl *callerSide) Cancel(m *wamp.Message) {
	mode, err := cancelMode(m.Dict)
	if err != nil {
		cl.session.Refuse(wamp.Cancel, m.Request, wamp.ErrInvalidArgument, err.Error())
		return
	}
	found := cl.findCall(m.Request)
	if found == nil || !(*found).Open() {
		return
	}
	c := *found
	if c.killed.Swap(true) && mode == calls.Kill {
		return // an earlier CANCEL has interrupted the callee, which will answer
	}
	cl.dealer.counts.canceled.Add(1)
	c.withdraw()
	i := calls.Interruption{Caller: c, Mode: mode, Reason: wamp.ErrCanceled}
	if mode == calls.Kill {
		if c.interrupt(cl.dealer.realm, &i) {
			return // the callee answers the call
		}
		i.Mode = calls.KillNoWait // no callee has received the call, so the router answers it
	}
	c.Answer(failure(wamp.ErrCanceled, "the call was canceled by its caller"))
	c.interrupt(cl.dealer.realm, &i)
}

// Sent records the id that the cluster assigned when it queued the call or sent it to another router. It implements
// calls.Caller. If the call was already canceled with mode kill, Sent ends it: the call is being sent again, so the callee
// that got the cancellation did not accept the call and will not answer.
func (c *call) Sent(number uint64) {
	if c.extras != nil {
		c.extras.sentAt.Store(int64(backlog.Now()))
	}
	c.callTracker.Sent(number)
	if c.killed.Load() {
		c.Answer(failure(wamp.ErrCanceled, wampext.CanceledWhileWaitingText))
	}
}

func cancelMode(options wamp.Dict) (calls.CancelMode, error) {
	value, ok := options.Get("mode")
	if !ok || value.IsNull() {
		return calls.KillNoWait, nil
	}
	mode, _ := value.Str()
	switch mode {
	case "killnowait":
		return calls.KillNoWait, nil
	case "kill":
		return calls.Kill, nil
	case "skip":
		return calls.Skip, nil
	}
	return 0, fmt.Errorf("unknown CANCEL mode: use skip, kill or killnowait")
}
