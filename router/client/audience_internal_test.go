package client

import (
	"context"
	"log"
	"strings"
	"testing"
)

func TestDroppedAudienceIsLoggedOnce(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	warnedOfDroppedFilter.Store(false)
	c := newClient(Config{})
	defer c.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the client never connects, so each Publish fails after its options are read

	forAcme := Options{"eligible_tenant": []string{"acme"}}
	_ = c.Publish(ctx, "com.kept", Options{"retain": true}, forAcme, PublishOptions{Retain: true})
	for range 2 {
		_ = c.Publish(ctx, "com.dropped", forAcme, Options{"retain": true})
	}
	if got := logged.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "topic=com.dropped option=eligible_tenant") {
		t.Errorf("the log has %q, want one line about eligible_tenant on com.dropped", got)
	}
}
