package client

import (
	"context"
	"errors"
	"testing"
)

// Another project's router sends no notices, so false would make the active instance act as a standby.
func TestActiveIsAnErrorAtARouterWithoutNotices(t *testing.T) {
	service := NewService()
	defer service.client.stop()
	service.Procedure("com.game.host", func(context.Context, *Invocation) (any, error) { return nil, nil })
	service.client.current.Store(&session{c: service.client, ctx: t.Context()})

	if active, err := service.Active(); active || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Active = %t, %v, want false and ErrUnsupported", active, err)
	}
	if err := service.WaitActive(t.Context(), false); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("WaitActive = %v, want ErrUnsupported", err)
	}
}
