package auth

import "errors"

// channelBinding returns the name and the data of the TLS channel binding that the client requests in
// HELLO.Details.authextra. The name is empty if the client requests none. If the connection cannot provide the requested
// binding, it returns an error, because a log-in without the binding would not detect a man in the middle.
func (a *Attempt) channelBinding() (name string, data []byte, err error) {
	switch asked := a.Extra["channel_binding"].(type) {
	case nil:
		return "", nil, nil
	case string:
		name = asked
	}
	switch {
	case name == "":
		return "", nil, failed(nil, "HELLO.Details.authextra.channel_binding: write tls-exporter, tls-unique or null")
	case a.Connection == nil:
		err = errors.New("the connection has none")
	case name == "tls-unique":
		data, err = a.Connection.TLSUnique()
	case name == "tls-exporter":
		data, err = a.Connection.TLSExporter()
	default:
		return "", nil, failed(nil, "unknown channel binding: use tls-exporter, tls-unique or null")
	}
	if err != nil {
		return "", nil, failed(nil, "no channel binding: %v", err)
	}
	return name, data, nil
}
