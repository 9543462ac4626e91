package broker

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// If a log-in of the realm declares an attribute, eligible_NAME compares only the value that the log-in has verified,
// because a client can write anything in HELLO. The publisher's replica stores the names of these attributes with the
// event, so that a stored event stays closed when the declaration is removed. Whoever reads the event adds the names that
// are declared by then, which covers the events of routers before 0.8.0. Those routers deliver by HELLO.

// verifiedOption holds the names of an event's verified attributes between replicas, separated by spaces.
const verifiedOption = "verified"

// verify applies the attributes that a realm declares to the audience. An option eligible_NAME without a list of values
// then matches no subscriber. It returns the fault of a malformed option about such an attribute, if there is one.
func (o *options) verify(given wamp.Dict, rules *auth.Realm) (malformed error) {
	if !o.byAttribute {
		return nil
	}
	for key, value := range given.All() {
		name, eligible, ok := attributeIn(key)
		if !ok || !rules.DeclaresAttribute(name) || !eligible && value.IsNull() {
			continue
		}
		if o.audience == nil {
			o.audience = &audience{}
		}
		o.audience.markVerified(name)
		values, err := names(key, value)
		if err != nil && !value.IsNull() {
			malformed = err
		}
		if eligible && len(values) == 0 {
			o.audience.eligibleAuthID = []string{} // which routers of all releases understand
			o.audience.rewritten = true
		}
	}
	return malformed
}

// verifyAudience is verify for an event of the client, which is refused if there is an error.
func (c *Client) verifyAudience(topic string, o *options, given wamp.Dict) error {
	if !o.byAttribute && !o.misspelt && !o.nullList {
		return nil
	}
	c.logOptionNotes(topic, given)
	return o.verify(given, c.session.Access.Load())
}

// parseForDelivery is parseForwarded with the attributes that a realm declares now.
func parseForDelivery(d wamp.Dict, rules *auth.Realm) (options, error) {
	o, err := parseForwarded(d)
	_ = o.verify(d, rules) // only the publisher's replica refuses
	return o, err
}

// rules returns the current rules of the realm, or nil.
func (b *Broker) rules() *auth.Realm {
	if b.access == nil {
		return nil
	}
	return b.access.Load()
}

func (a *audience) markVerified(name string) {
	for i := range a.attributes {
		if a.attributes[i].name == name {
			a.attributes[i].verified = true
		}
	}
}

func (a *audience) writeVerified(w *wamp.DictWriter) {
	var verified []string
	for _, l := range a.attributes {
		if l.verified {
			verified = append(verified, l.name)
		}
	}
	if verified != nil {
		w.Str(verifiedOption, strings.Join(verified, " "))
	}
}

func (a *audience) readVerified(d wamp.Dict) {
	if a == nil || a.attributes == nil {
		return
	}
	verified, _ := d.Str(verifiedOption)
	for name := range strings.FieldsSeq(verified) {
		a.markVerified(name)
	}
}
