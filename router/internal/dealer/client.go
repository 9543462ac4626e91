package dealer

import (
	"cmp"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// Client is the dealer's state of one session: its calls as a caller, and its registrations and invocations as a callee.
// Only the goroutine that reads the connection may call the exported methods. The exceptions are the methods of
// [calls.Callee], Quiesce, Revoke, ApplyDeclared, the methods that return counts, and those whose comment says so.
//
// callerSide and calleeSide access each other only through connection.parent.
type Client struct {
	connection
	callerSide
	calleeSide
}

// connection holds the state that the callerSide and the calleeSide of a Client share.
type connection struct {
	// parent is the Client that embeds this connection. The cluster always gets the Client as its Callee, never the
	// calleeSide alone.
	parent  *Client
	dealer  *Dealer
	session *session.Session
	// memory is the budget for copies of calls. Above Dealer.memoryLimit the next call waits.
	memory *budget.Budget
	// dict is a scratch buffer for encoding details. Only the goroutine that reads the connection uses it.
	dict []byte
	// mu guards most of the callee's side, and changes of callerSide.calls.
	mu sync.Mutex
}

// Forget clears the session's scratch buffers, so that they do not keep its last message in memory.
func (cl *Client) Forget() {
	cl.call = calls.Call{}
	cl.answer = calls.Answer{}
	cl.dict = nil
}

// Join returns the dealer's state of a new session.
func (d *Dealer) Join(s *session.Session) *Client {
	cl := &Client{dealer: d, session: s, memory: budget.New(d.limits.CallMemory, d.limits.Calls)}
	cl.parent = cl
	cl.callerSide.connection = &cl.connection
	cl.calleeSide.connection = &cl.connection
	cl.calls.IsObsolete = hasEnded
	cl.role = new([]byte)
	role := s.Identity.Role
	if role != nil {
		*cl.role = []byte(role.Name)
	}
	if d.limits.CallsInFlight > 0 {
		cl.callEnds = make(chan struct{}, 1)
	}
	return cl
}

// OpenCalls returns how many calls by this session have no answer, and how many invocations this
// session has not answered.
func (cl *Client) OpenCalls() (calls, invocations int) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return int(cl.callsOpen.Load()), cl.invocations.Len() + int(cl.queuedCalls)
}

// Leave cleans up after the session has ended. It fails the open invocations, returns queued calls to the cluster, and
// interrupts the session's own calls. The cluster has already removed the registrations.
func (cl *Client) Leave() {
	cl.mu.Lock()
	suspect, why := cl.findPoisonCall()
	lost, queued := cl.takeAllCalls()
	for id := range cl.registrations {
		cl.dealer.realm.ReleaseProcedureID(id)
	}
	cl.sessionEnded = true
	cl.registrations = nil
	cl.byClientVisibleID = nil
	cl.byService = nil
	cl.uris.Close()
	cl.mu.Unlock()
	cl.answerLost(lost, suspect, why)
	cl.returnCalls(queued, waiting.Gone)
	cl.endCallsOnLeave()
	if cl.callsOpen.Load() > 0 {
		// Wait for the answers to this session's calls that are still being converted to its serialization, since a call is
		// counted as ended only when its answer is sent.
		cl.session.AwaitDeferred()
	}
}

// withEndCause returns the error text for a call that ends with this session. It appends a note to text if the router's
// drainTimeout has expired.
func (cl *connection) withEndCause(text string) string {
	if cl.session.DrainTimedOut.Load() {
		return text + ": the call outlasted the drainTimeout of a router"
	}
	return text
}

// name returns the session's instance name, or its authid if it has none.
func (cl *connection) name() string {
	return cmp.Or(cl.session.Identity.Instance, cl.session.Identity.AuthID)
}
