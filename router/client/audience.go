package client

import (
	"log/slog"
	"strings"
	"sync/atomic"
)

// warnedOfAudience reports that this process has logged a dropped audience.
var warnedOfAudience atomic.Bool

// warnOfDroppedAudience logs once if an option that selects subscribers is among args and not among those that are sent.
// That happens with several Options, of which only the last counts.
func warnOfDroppedAudience(topic string, args []any, sent Options) {
	for _, arg := range args {
		options, _ := arg.(Options)
		for name := range options {
			selects := strings.HasPrefix(name, "eligible") || strings.HasPrefix(name, "exclude")
			if selects && options[name] != nil && sent[name] == nil && !warnedOfAudience.Swap(true) {
				slog.Warn("WAMP option is dropped, because Publish uses only its last Options", "topic", topic, "option", name)
			}
		}
	}
}
