package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RouterUsage is the load that the calls from one router put on a registration.
type RouterUsage struct {
	// Open is the number of that router's invocations without an answer.
	Open int
	// Last is the duration of that router's most recently finished invocation. If it has none, Last is the duration of the
	// latest invocation from any router, or 0.
	Last time.Duration
}

// FairnessGroup identifies a group of calls that the setting queue.fairness treats as one caller. Callers without a value to
// group by share the zero FairnessGroup.
type FairnessGroup struct {
	Session wamp.ID
	Value   string
}
