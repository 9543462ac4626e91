// Package history records the requests of clients and the cluster's answers, in the form that the judges read. A saved history can be
// judged again.
package history

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"sync"
)

// Kind is the type of an operation.
type Kind uint8

const (
	// Register is a REGISTER and its answer.
	Register Kind = iota + 1
	// Unregister is the end of a registration for any reason: UNREGISTER, the end of the callee's session, or the loss of its replica.
	// If the client only sees a broken connection, Start is the last moment at which it knew that the registration existed, and End is
	// math.MaxInt64 until the replica is known to be dead.
	Unregister
	// Call is a CALL and its answer.
	Call
	// Trouble is a fault, not an operation of a client. From Start to End the Replica may have been unreachable, because it was
	// stopped, cut off, killed, or leaving.
	Trouble
)

var kindNames = [...]string{Register: "register", Unregister: "unregister", Call: "call", Trouble: "trouble"}

func (k Kind) String() string {
	if k < Register || k > Trouble {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return kindNames[k]
}

// MarshalText returns the name of a kind.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText parses the name of a kind.
func (k *Kind) UnmarshalText(name []byte) error {
	i := slices.Index(kindNames[:], string(name))
	if i < int(Register) {
		return fmt.Errorf("%q is not a kind of operation: write register, unregister, call or trouble", name)
	}
	*k = Kind(i)
	return nil
}

// Never is the End of an operation that was not answered.
const Never int64 = math.MaxInt64

// Op is one entry of a history: a client's request with its answer, or a fault.
type Op struct {
	Kind      Kind   `json:"kind"`
	Realm     string `json:"realm,omitempty"`
	Procedure string `json:"procedure,omitempty"`
	// Policy is the invocation policy that a Register asked for.
	Policy string `json:"policy,omitempty"`
	// Client is the number of the client that made the request, and Replica is the router that it was connected to.
	Client  int    `json:"client"`
	Replica string `json:"replica,omitempty"`
	// Start and End are nanoseconds since the run began, on one monotonic clock for all clients. Start is taken right before the
	// request is written, and End right after the answer is read. End is Never if no answer came. The operation may then have taken
	// effect at any time since Start, or not at all.
	Start int64 `json:"start"`
	End   int64 `json:"end"`
	// Callee is the number of the registration, unique in the run and never 0. For a Call it is the registration that answered, or 0
	// if that is unknown.
	Callee int64 `json:"callee,omitempty"`
	// Error is the URI of the ERROR. It is empty if the operation succeeded or was not answered.
	Error string `json:"error,omitempty"`
}

// Recorder collects operations. It may be used by several goroutines at once.
type Recorder struct {
	mu  sync.Mutex
	ops []Op
}

// Append adds an operation. The order of calls does not matter.
func (r *Recorder) Append(op Op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ops = append(r.ops, op)
}

// Ops returns a copy of the operations recorded so far, sorted by Start.
func (r *Recorder) Ops() []Op {
	r.mu.Lock()
	ops := slices.Clone(r.ops)
	r.mu.Unlock()
	slices.SortStableFunc(ops, func(a, b Op) int { return cmp.Compare(a.Start, b.Start) })
	return ops
}

// Save writes what was recorded to a file, one operation a line.
func (r *Recorder) Save(path string) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("saving a history: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return Write(f, r.Ops())
}

// Write writes operations as JSON, one a line.
func Write(w io.Writer, ops []Op) error {
	buffer := bufio.NewWriter(w)
	lines := json.NewEncoder(buffer)
	for _, op := range ops {
		if err := lines.Encode(op); err != nil {
			return fmt.Errorf("writing a history: %w", err)
		}
	}
	return buffer.Flush()
}

// Load reads a file that Save wrote.
func Load(path string) (*Recorder, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("loading a history: %w", err)
	}
	defer f.Close()
	ops, err := Read(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &Recorder{ops: ops}, nil
}

// Read parses operations in the format of Write.
func Read(r io.Reader) (ops []Op, err error) {
	lines := json.NewDecoder(bufio.NewReader(r))
	for {
		var op Op
		switch err := lines.Decode(&op); {
		case errors.Is(err, io.EOF):
			return ops, nil
		case err != nil:
			return nil, fmt.Errorf("operation %d of the history: %w", len(ops)+1, err)
		}
		ops = append(ops, op)
	}
}
