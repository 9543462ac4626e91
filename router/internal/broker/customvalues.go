package broker

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file defines which options of a publication reach its subscribers, and how routers carry them.
//
// Routers keep an event's custom options as one dictionary among the options that they forward and store with the event.
// They add them to EVENT.Details for each subscriber. So a receiver that does not ask for them, such as a webhook,
// gets the event as it would without them.
//
// Custom options are part of the event, like its arguments: they count against every limit, and an event that is too large
// with them is refused or lost as a whole.

const (
	// CustomKey is the forwarded option that holds the dictionary of custom options.
	CustomKey = "custom"
	// maxCustomBytes limits the names and values of one event's custom options together, in UTF-8.
	maxCustomBytes = 4 << 10
)

var (
	errReserved  = errors.New("the name is reserved")
	errNotString = errors.New("the value is not a string")

	errCustomTooLarge = errors.New("the custom options are larger than 4 KiB: send large values as arguments")
)

// IsCustomName reports whether WAMP leaves an option's name to implementations (basic profile, "Extensibility").
func IsCustomName(name string) bool { return len(name) > 3 && name[0] == '_' }

// CustomText returns the value of a custom option, or the reason why routers do not pass the option on.
func CustomText(name string, value wamp.Value) (string, error) {
	// JavaScript's MessagePack decoders reject a message with the key __proto__, which ends the subscriber's session.
	if slices.Contains(ReservedOptions, name) || name == "__proto__" {
		return "", errReserved
	}
	text, ok := value.Str()
	if !ok || strings.HasPrefix(text, "\x00") { // in JSON, a leading NUL marks binary data
		return "", errNotString
	}
	return text, nil
}

// CustomOf returns the custom options among an event's forwarded options. Its Raw is nil if there are none.
func CustomOf(forwarded wamp.Dict) wamp.Dict {
	// Searching the bytes spares other events a pass over their options. A router wrote the key, without escape sequences.
	if !bytes.Contains(forwarded.Raw, []byte(CustomKey)) {
		return wamp.Dict{}
	}
	value, _ := forwarded.Get(CustomKey)
	custom, _ := value.Dict()
	return custom
}

// WithoutCustom returns a copy of an event's forwarded options that lacks the custom options.
func WithoutCustom(forwarded wamp.Dict) wamp.Dict {
	w := wamp.StartDict(forwarded.Format, nil)
	for key, value := range forwarded.All() {
		if key != CustomKey {
			w.Value(key, value)
		}
	}
	rest := w.Dict()
	if rest.Empty() {
		return wamp.Dict{}
	}
	return rest
}

// AddCustomTo adds custom options, as CustomOf returns them, to the details that w writes.
func AddCustomTo(w *wamp.DictWriter, custom wamp.Dict) {
	for name, value := range custom.All() {
		text, _ := value.Str()
		w.Str(name, text)
	}
}

// CustomSize returns an upper bound on the bytes that the custom options add to an event's forwarded options.
func CustomSize(forwarded wamp.Dict) int {
	custom := CustomOf(forwarded)
	if custom.Raw == nil {
		return 0
	}
	return len(`{"":}`) + len(CustomKey) + len(custom.Raw)
}
