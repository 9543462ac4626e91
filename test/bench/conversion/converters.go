package main

import (
	"bytes"
	"encoding/base64"
	"math"
	"reflect"
	"strings"

	"github.com/bytedance/sonic"
	"github.com/fxamacker/cbor/v2"
	segmentio "github.com/segmentio/encoding/json"
	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// direction is a conversion from one serialization to another.
type direction struct{ from, to wamp.Format }

var directions = []direction{
	{wamp.JSON, wamp.MessagePack},
	{wamp.JSON, wamp.CBOR},
	{wamp.MessagePack, wamp.JSON},
	{wamp.CBOR, wamp.JSON},
	{wamp.MessagePack, wamp.CBOR},
	{wamp.CBOR, wamp.MessagePack},
}

func (d direction) String() string { return d.from.String() + " to " + d.to.String() }

// converter converts a list of arguments in one direction, into a new buffer.
type converter struct {
	name    string
	convert func(args []byte) ([]byte, error)
}

// routerConverter returns the conversion of package wamp.
func routerConverter(d direction) converter {
	return converter{"wamp-router", func(args []byte) ([]byte, error) {
		p, err := wamp.Payload{Format: d.from, Args: args}.In(d.to)
		return p.Args, err
	}}
}

// codec is a library that reads and writes one serialization, as values of type any.
type codec struct {
	name   string
	decode func([]byte) (any, error)
	encode func(any) ([]byte, error)
}

// libraryConverters returns each pair of a library that reads d.from and one that writes d.to. It adds msgp's direct
// conversion where that applies.
func libraryConverters(d direction) ([]converter, error) {
	cborMode, err := cbor.DecOptions{MaxArrayElements: math.MaxInt32, DefaultMapType: reflect.TypeFor[map[string]any]()}.DecMode()
	if err != nil {
		return nil, err
	}
	codecs := map[wamp.Format][]codec{
		wamp.JSON: {
			{"sonic", jsonDecoder(sonic.Unmarshal), sonic.Marshal},
			{"segmentio", jsonDecoder(segmentio.Unmarshal), segmentio.Marshal},
		},
		wamp.MessagePack: {{"msgp", decodeMessagePack, encodeMessagePack}},
		wamp.CBOR:        {{"fxamacker", decoder(cborMode.Unmarshal), cbor.Marshal}},
	}
	var converters []converter
	for _, reader := range codecs[d.from] {
		for _, writer := range codecs[d.to] {
			converters = append(converters, converter{reader.name + " and " + writer.name, func(args []byte) ([]byte, error) {
				value, err := reader.decode(args)
				if err != nil {
					return nil, err
				}
				return writer.encode(value)
			}})
		}
	}
	if d == (direction{wamp.MessagePack, wamp.JSON}) {
		converters = append(converters, converter{"msgp directly", messagePackToJSON})
	}
	return converters, nil
}

func decoder(unmarshal func([]byte, any) error) func([]byte) (any, error) {
	return func(args []byte) (any, error) {
		var value any
		err := unmarshal(args, &value)
		return value, err
	}
}

// jsonDecoder also decodes the arguments that are binary data, which WAMP writes into JSON as a NUL followed by base64.
func jsonDecoder(unmarshal func([]byte, any) error) func([]byte) (any, error) {
	return func(args []byte) (any, error) {
		var list []any
		if err := unmarshal(args, &list); err != nil {
			return nil, err
		}
		for i, argument := range list {
			text, _ := argument.(string)
			if encoded, isBinary := strings.CutPrefix(text, "\x00"); isBinary {
				data, err := base64.StdEncoding.DecodeString(encoded)
				if err != nil {
					return nil, err
				}
				list[i] = data
			}
		}
		return list, nil
	}
}

func decodeMessagePack(args []byte) (any, error) {
	value, _, err := msgp.ReadIntfBytes(args)
	return value, err
}

func encodeMessagePack(value any) ([]byte, error) { return msgp.AppendIntf(nil, value) }

func messagePackToJSON(args []byte) ([]byte, error) {
	out := bytes.NewBuffer(make([]byte, 0, 2*len(args)))
	_, err := msgp.UnmarshalAsJSON(out, args)
	return out.Bytes(), err
}
