package client

import (
	"log/slog"
	"strings"
	"sync/atomic"
)

// warnedOfDroppedFilter is true once warnOfDroppedFilter has logged its warning, which appears only once per process.
var warnedOfDroppedFilter atomic.Bool

// warnOfDroppedFilter logs a warning, once per process, if args contains a subscriber filter (an eligible or exclude option)
// that is missing from the options actually sent. That happens when args contains several Options values, because Publish
// uses only the last.
func warnOfDroppedFilter(topic string, args []any, sent Options) {
	for _, arg := range args {
		options, _ := arg.(Options)
		for name := range options {
			selects := strings.HasPrefix(name, "eligible") || strings.HasPrefix(name, "exclude")
			if selects && options[name] != nil && sent[name] == nil && !warnedOfDroppedFilter.Swap(true) {
				slog.Warn("WAMP option is dropped, because Publish uses only its last Options", "topic", topic, "option", name)
			}
		}
	}
}
