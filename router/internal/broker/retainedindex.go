package broker

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recipient is a hash of one element of an eligible list, such as an authid. A collision only adds to the events that a
// search finds, and the audience of each of them is checked afterwards.
type recipient uint64

const (
	// anyRecipient is the recipient of the events that every search must consider.
	anyRecipient recipient = 0
	// maxRecipients is the length of the longest eligible list that is indexed. Publishers are blocked meanwhile.
	maxRecipients = 256
	// retainedEntrySize is the approximate memory, in bytes, of an entry of a retainedIndex. Tree nodes may be half empty.
	retainedEntrySize = 48
)

// recipientNamed returns the recipient for an element of the option eligible_NAME.
func recipientNamed(name, element string) recipient {
	return recipient(xxhash.Sum64String(name)*31 + xxhash.Sum64String(element))
}

// recipientWithID returns the recipient for an element of the option eligible.
func recipientWithID(id wamp.ID) recipient {
	return recipient(xxhash.Sum64(binary.BigEndian.AppendUint64(nil, uint64(id))))
}

// recipientsOf returns the recipients under which an event is indexed. A subscriber must be on each of the event's eligible
// lists, so one list suffices. attribute is the NAME of that list if it selects by an attribute, and otherwise empty.
func recipientsOf(e *events.Event) (recipients []recipient, attribute string) {
	if !mayHaveAudience(e.Options) {
		return []recipient{anyRecipient}, ""
	}
	o, _ := parseForwarded(e.Options)
	a := cmp.Or(o.audience, &audience{})
	if a.eligible != nil && len(a.eligible) <= maxRecipients {
		for _, id := range a.eligible {
			recipients = append(recipients, recipientWithID(id))
		}
		return recipients, ""
	}
	if isIndexable(a.eligibleAuthID) {
		return recipientsNamed("authid", a.eligibleAuthID), ""
	}
	for _, l := range a.attributes {
		if l.eligible && isIndexable(l.values) {
			return recipientsNamed(l.name, l.values), l.name
		}
	}
	if isIndexable(a.eligibleAuthRole) {
		return recipientsNamed("authrole", a.eligibleAuthRole), ""
	}
	return []recipient{anyRecipient}, ""
}

func isIndexable(eligible []string) bool { return eligible != nil && len(eligible) <= maxRecipients }

func recipientsNamed(name string, elements []string) (recipients []recipient) {
	for _, element := range elements {
		recipients = append(recipients, recipientNamed(name, element))
	}
	return recipients
}

// retainedEntry lists a retained event under one of its recipients.
type retainedEntry struct {
	recipient recipient
	event     *events.Event
}

func (e retainedEntry) less(b retainedEntry) bool {
	if e.recipient != b.recipient {
		return e.recipient < b.recipient
	}
	return cmp.Or(strings.Compare(e.event.Topic, b.event.Topic), compareEvents(e.event, b.event)) < 0
}

// retainedIndex sorts the retained events by recipient and topic. So the search for a subscriber of a pattern visits neither
// the events that are addressed to others, nor the topics that begin differently. retained.mu guards it.
type retainedIndex struct {
	entries *btree.BTreeG[retainedEntry]
	// attributes counts the events that are indexed by each attribute.
	attributes map[string]int
	// memory is charged for the index, which does not count against Limits.RetainedBytes.
	memory *budget.Budget
}

func newRetainedIndex(memory *budget.Budget) retainedIndex {
	return retainedIndex{entries: btree.NewG(btreeDegree, retainedEntry.less), attributes: map[string]int{}, memory: memory}
}

// indexedSize returns the memory that an event takes in a retainedIndex. The arguments are the results of recipientsOf.
func indexedSize(recipients []recipient, attribute string) int {
	size := len(recipients) * retainedEntrySize
	if attribute != "" {
		size += retainedEntrySize + len(attribute)
	}
	return size
}

func (i *retainedIndex) add(e *events.Event) {
	recipients, attribute := recipientsOf(e)
	for _, r := range recipients {
		i.entries.ReplaceOrInsert(retainedEntry{r, e})
	}
	if attribute != "" {
		i.attributes[strings.Clone(attribute)]++ // the name may outlive the event
	}
	i.memory.Force(indexedSize(recipients, attribute))
}

func (i *retainedIndex) remove(e *events.Event) {
	recipients, attribute := recipientsOf(e)
	for _, r := range recipients {
		i.entries.Delete(retainedEntry{r, e})
	}
	if i.attributes[attribute] > 1 {
		i.attributes[strings.Clone(attribute)]--
	} else {
		delete(i.attributes, attribute)
	}
	i.memory.Give(indexedSize(recipients, attribute))
}

// recipientsFor returns the recipients under which the events for a session may be indexed, each once.
func (i *retainedIndex) recipientsFor(s *session.Session) []recipient {
	all := []recipient{
		anyRecipient, recipientWithID(s.ID), recipientNamed("authid", s.Identity.AuthID), recipientNamed("authrole", s.Identity.Role.Name),
	}
	for name := range i.attributes {
		// The realm's current rules decide whether the claimed or the verified value counts.
		all = append(all, recipientNamed(name, s.Attribute(name)), recipientNamed(name, s.Identity.Attributes.Get(name)))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// search returns the events that match a pattern and may be addressed to a session, the oldest first. It gives up, and
// returns false, if there are more than limit.
func (i *retainedIndex) search(s *session.Session, match wamp.Match, uri string, limit int) (found []*events.Event, ok bool) {
	head := uri
	if match == wamp.Wildcard {
		head = v1alpha1.LiteralHead(uri)
	}
	first := &events.Event{Topic: head}
	for _, r := range i.recipientsFor(s) {
		i.entries.AscendGreaterOrEqual(retainedEntry{r, first}, func(entry retainedEntry) bool {
			if entry.recipient != r || !strings.HasPrefix(entry.event.Topic, head) {
				return false
			}
			if pattern.Matches(match, uri, entry.event.Topic) {
				found = append(found, entry.event)
			}
			return len(found) <= limit
		})
		if len(found) > limit {
			return nil, false
		}
	}
	slices.SortFunc(found, compareEvents)
	return slices.Compact(found), true
}
