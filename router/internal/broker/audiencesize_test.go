package broker

import (
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestItemsOfAnAudienceAreLimited(t *testing.T) {
	names := func(n int) []any { return slices.Repeat([]any{""}, n) }
	for name, c := range map[string]struct {
		options map[string]any
		refused bool
	}{
		"at the limit":       {map[string]any{"exclude_authid": names(maxAudienceItems)}, false},
		"another option":     {map[string]any{"unknown": names(maxAudienceItems + 1)}, false},
		"names":              {map[string]any{"eligible_authid": names(maxAudienceItems + 1)}, true},
		"session ids":        {map[string]any{"exclude": slices.Repeat([]any{1}, maxAudienceItems+1)}, true},
		"an attribute":       {map[string]any{"eligible_team": names(maxAudienceItems + 1)}, true},
		"Thruway's name":     {map[string]any{thruwayAuthRoles: names(maxAudienceItems + 1)}, true},
		"an empty list":      {map[string]any{"exclude_authid": names(maxAudienceItems), "exclude_authrole": []any{}}, true},
		"two lists together": {map[string]any{"exclude_authid": names(maxAudienceItems), "exclude_authrole": names(1)}, true},
	} {
		publisher := join(t, newBroker(&realm{}), wamp.MessagePack)
		c.options["acknowledge"] = true
		publisher.publish("com.news", c.options)
		sent := publisher.conn.Sent()
		if len(sent) != 1 || (sent[0].Type == wamp.Error) != c.refused {
			t.Errorf("%s: the answers are %v, want one, and refused = %t", name, sent, c.refused)
		}
		if !c.refused {
			continue
		}
		refusal := publisher.AddTestament("com.news", wamp.Payload{}, wamp.MustDict(wamp.MessagePack, c.options), Destroyed)
		if refusal == nil || !strings.Contains(refusal.Message, "262144 items") {
			t.Errorf("%s: the refusal of a testament is %v, want one that names the limit", name, refusal)
		}
	}
}

func TestStoredAudienceIsNotLimited(t *testing.T) {
	stored := wamp.MustDict(wamp.MessagePack, map[string]any{"eligible_authid": slices.Repeat([]any{"ann"}, maxAudienceItems+1)})
	o, err := parseForwarded(stored)
	if err != nil || !o.audience.admitsName("ann", "") || o.audience.admitsName("bob", "") {
		t.Errorf("parseForwarded() failed with %v, or does not select exactly ann", err)
	}
}
