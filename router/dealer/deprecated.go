package dealer

// Peer is the former name of Client.
//
// Deprecated: Use Client.
type Peer = Client

// SetTimed is the former name of SetHasTimeouts.
//
// Deprecated: Use SetHasTimeouts.
func (d *Dealer) SetTimed(timed bool) { d.SetHasTimeouts(timed) }

// Bound is the former name of ApplyDeclared.
//
// Deprecated: Use ApplyDeclared.
func (cl *Client) Bound() { cl.ApplyDeclared() }

// Dismissed is the former name of GoodbyeSent.
//
// Deprecated: Use GoodbyeSent.
func (cl *Client) Dismissed() { cl.GoodbyeSent() }

// Open is the former name of OpenCalls.
//
// Deprecated: Use OpenCalls.
func (cl *Client) Open() (calls, invocations int) { return cl.OpenCalls() }
