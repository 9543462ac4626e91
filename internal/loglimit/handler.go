package loglimit

import (
	"context"
	"log/slog"
	"sync"
)

// LimitWarnings returns a logger that writes at most PerSecond warnings with the same message in a second. The
// messages must be constants.
func LimitWarnings(log *slog.Logger) *slog.Logger {
	if log == nil {
		return nil
	}
	return slog.New(limitedHandler{log.Handler(), new(sync.Map)})
}

type limitedHandler struct {
	slog.Handler
	limits *sync.Map // maps each message to its *Limit
}

func (h limitedHandler) Handle(ctx context.Context, record slog.Record) error {
	if record.Level != slog.LevelWarn {
		return h.Handler.Handle(ctx, record)
	}
	limit, _ := h.limits.LoadOrStore(record.Message, new(Limit))
	ok, leftOut := limit.(*Limit).take(record.Time)
	if !ok {
		return nil
	}
	if leftOut > 0 {
		record = record.Clone()
		record.AddAttrs(slog.Int("leftOut", leftOut))
	}
	return h.Handler.Handle(ctx, record)
}

func (h limitedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return limitedHandler{h.Handler.WithAttrs(attrs), h.limits}
}

func (h limitedHandler) WithGroup(name string) slog.Handler {
	return limitedHandler{h.Handler.WithGroup(name), h.limits}
}
