package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"strconv"
	"strings"
)

// tree describes a value, as in ../../valuetrees_test.go.
type tree struct {
	Kind  string   `json:"kind"`
	Text  string   `json:"text"`
	Keys  []string `json:"keys"`
	Items []tree   `json:"items"`
}

func (v tree) build() any {
	switch v.Kind {
	case "null":
		return nil
	case "bool":
		return v.Text == "true"
	case "int":
		return buildInteger(v.Text)
	case "float":
		return orExit(strconv.ParseFloat(v.Text, 64))
	case "text":
		return v.Text
	case "bytes":
		return append([]byte{}, orExit(hex.DecodeString(v.Text))...) // a nil slice would be null
	case "list":
		list := []any{}
		for _, item := range v.Items {
			list = append(list, item.build())
		}
		return list
	case "map":
		dict := map[string]any{}
		for i, key := range v.Keys {
			dict[key] = v.Items[i].build()
		}
		return dict
	case "record":
		return v.buildStruct()
	}
	return make(chan int)
}

func buildInteger(digits string) any {
	n, _ := new(big.Int).SetString(digits, 10)
	switch {
	case n.IsInt64():
		return n.Int64()
	case n.IsUint64():
		return n.Uint64()
	}
	return n
}

// buildStruct returns a struct whose fields have the types of their values.
func (v tree) buildStruct() any {
	var fields []reflect.StructField
	var values []reflect.Value
	for i, key := range v.Keys {
		value := reflect.Zero(reflect.TypeFor[any]())
		if built := v.Items[i].build(); built != nil {
			value = reflect.ValueOf(built)
		}
		values = append(values, value)
		fields = append(fields, reflect.StructField{Name: strings.ToUpper(key), Type: value.Type(), Tag: reflect.StructTag(`json:"` + key + `"`)})
	}
	record := reflect.New(reflect.StructOf(fields)).Elem()
	for i, value := range values {
		record.Field(i).Set(value)
	}
	return record.Interface()
}

func describe(value any) tree {
	switch value := value.(type) {
	case nil:
		return tree{Kind: "null"}
	case bool:
		return tree{Kind: "bool", Text: strconv.FormatBool(value)}
	case int64, uint64, json.Number:
		return tree{Kind: "int", Text: fmt.Sprint(value)}
	case float64:
		return tree{Kind: "float", Text: strconv.FormatFloat(value, 'g', -1, 64)}
	case string:
		return tree{Kind: "text", Text: value}
	case []byte:
		return tree{Kind: "bytes", Text: hex.EncodeToString(value)}
	case []any:
		list := tree{Kind: "list"}
		for _, item := range value {
			list.Items = append(list.Items, describe(item))
		}
		return list
	case map[string]any:
		dict := tree{Kind: "map"}
		for key, item := range value {
			dict.Keys = append(dict.Keys, key)
			dict.Items = append(dict.Items, describe(item))
		}
		return dict
	}
	return tree{Kind: fmt.Sprintf("%T", value)}
}
