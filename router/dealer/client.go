package dealer

import (
	"cmp"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// Client is the dealer's state of one session: its calls as a caller, and its registrations and
// invocations as a callee. The exported methods belong to the goroutine that reads the connection,
// except those of [cluster.Callee], Quiesce, Revoke, ApplyDeclared and the counts.
//
// One side reaches the other only through connection.whole.
type Client struct {
	connection
	callerSide
	calleeSide
}

// connection is what both sides of a Client share.
type connection struct {
	// whole is the Client of which this is a part. The cluster always gets that as a Callee, and never one side.
	whole   *Client
	dealer  *Dealer
	session *session.Session
	// memory is the budget for copies of calls. Above Dealer.memoryLimit the next call waits.
	memory *budget.Budget
	// dict belongs to the reading goroutine.
	dict []byte
	// mu guards most of the callee's side, and changes of callerSide.calls.
	mu sync.Mutex
}

// Forget drops all references to the last message.
func (cl *Client) Forget() {
	cl.call = cluster.Call{}
	cl.answer = cluster.Answer{}
	cl.dict = nil
}

// Join returns the dealer's state of a new session.
func (d *Dealer) Join(s *session.Session) *Client {
	cl := &Client{connection: connection{dealer: d, session: s, memory: budget.New(d.limits.CallMemory, d.limits.Calls)}}
	cl.whole = cl
	cl.callerSide.connection = &cl.connection
	cl.calleeSide.connection = &cl.connection
	cl.calls.Forget = over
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

// Leave ends the session. It answers the open invocations, returns queued calls to the cluster, and
// interrupts the session's own calls. The cluster has removed the registrations before.
func (cl *Client) Leave() {
	cl.mu.Lock()
	suspect, why := cl.findSuspect()
	lost, back := cl.abandon()
	for id := range cl.registrations {
		cl.dealer.realm.ReleaseProcedureID(id)
	}
	cl.gone = true
	cl.registrations = nil
	cl.byGivenID = nil
	cl.uris.Close()
	cl.mu.Unlock()
	cl.answerLost(lost, suspect, why)
	cl.returnCalls(back)
	cl.leaveCalls()
	if cl.callsOpen.Load() > 0 {
		cl.session.AwaitDeferred() // deferred answers are counted when they are sent
	}
}

// withEndCause completes the error text for a call that ends with this session.
func (cl *connection) withEndCause(text string) string {
	if cl.session.DrainTimedOut.Load() {
		return text + ": the call outlasted the drainTimeout of a router"
	}
	return text
}

// name returns the instance of the session, else its authid.
func (cl *connection) name() string {
	return cmp.Or(cl.session.Identity.Instance, cl.session.Identity.AuthID)
}
