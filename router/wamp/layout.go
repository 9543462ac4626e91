package wamp

// field identifies one positional element of a WAMP message, and the field of Message that stores it.
type field uint8

const (
	fieldRequestType field = iota + 1
	fieldRequest
	fieldOptionalRequest // may be 0, when the router revokes a registration or subscription
	fieldID
	fieldPublication
	fieldText
	fieldURI
	fieldRealm // may be null, when the client names no realm
	fieldDict
)

var fieldNames = [...]string{
	fieldRequestType: "the type of the failed request", fieldRequest: "the request id",
	fieldOptionalRequest: "the request id", fieldID: "the id", fieldPublication: "the publication id",
	fieldText: "the string", fieldURI: "the URI", fieldRealm: "the realm", fieldDict: "the dictionary",
}

// layout is the order of a message's elements after its type.
type layout struct {
	fields  []field
	payload bool // Arguments and ArgumentsKw may follow
	dict    bool // one dictionary may follow
}

// layouts maps each message type to its layout, as defined in the WAMP basic profile. Numbers that are not message types
// have nil fields.
var layouts = [...]layout{
	Hello:        {fields: []field{fieldRealm, fieldDict}},
	Welcome:      {fields: []field{fieldID, fieldDict}},
	Abort:        {fields: []field{fieldDict, fieldURI}, payload: true},
	Challenge:    {fields: []field{fieldText, fieldDict}},
	Authenticate: {fields: []field{fieldText, fieldDict}},
	Goodbye:      {fields: []field{fieldDict, fieldURI}},
	Error:        {fields: []field{fieldRequestType, fieldRequest, fieldDict, fieldURI}, payload: true},
	Publish:      {fields: []field{fieldRequest, fieldDict, fieldURI}, payload: true},
	Published:    {fields: []field{fieldRequest, fieldID}},
	Subscribe:    {fields: []field{fieldRequest, fieldDict, fieldURI}},
	Subscribed:   {fields: []field{fieldRequest, fieldID}},
	Unsubscribe:  {fields: []field{fieldRequest, fieldID}},
	Unsubscribed: {fields: []field{fieldOptionalRequest}, dict: true},
	Event:        {fields: []field{fieldID, fieldPublication, fieldDict}, payload: true},
	Call:         {fields: []field{fieldRequest, fieldDict, fieldURI}, payload: true},
	Cancel:       {fields: []field{fieldRequest, fieldDict}},
	Result:       {fields: []field{fieldRequest, fieldDict}, payload: true},
	Register:     {fields: []field{fieldRequest, fieldDict, fieldURI}},
	Registered:   {fields: []field{fieldRequest, fieldID}},
	Unregister:   {fields: []field{fieldRequest, fieldID}},
	Unregistered: {fields: []field{fieldOptionalRequest}, dict: true},
	Invocation:   {fields: []field{fieldRequest, fieldID, fieldDict}, payload: true},
	Interrupt:    {fields: []field{fieldRequest, fieldDict}},
	Yield:        {fields: []field{fieldRequest, fieldDict}, payload: true},
}

// layoutOf returns the layout of the message type t, or nil if t is not a message type.
func layoutOf(t uint64) *layout {
	if t < uint64(len(layouts)) && layouts[t].fields != nil {
		return &layouts[t]
	}
	return nil
}
