package schemas

import (
	"reflect"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// encode returns a value of the API's types in the form that the checker takes. Their JSON would not do: it omits a list that
// was written as [], and has units of durations that the CRDs refuse.
func encode(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Pointer:
		return encode(v.Elem())
	case reflect.String:
		return v.String()
	case reflect.Bool:
		return v.Bool()
	case reflect.Int32, reflect.Int64:
		return v.Int()
	case reflect.Slice:
		if v.IsNil() {
			return nil
		}
		items := make([]any, v.Len())
		for i := range items {
			items[i] = encode(v.Index(i))
		}
		return items
	case reflect.Map:
		entries := make(map[string]any, v.Len())
		for key, entry := range v.Seq2() {
			entries[key.String()] = encode(entry)
		}
		return entries
	case reflect.Struct:
		return encodeStruct(v)
	}
	return nil
}

func encodeStruct(v reflect.Value) any {
	switch v.Type() {
	case reflect.TypeFor[metav1.Duration]():
		return formatDuration(v.Interface().(metav1.Duration).Duration)
	case reflect.TypeFor[resource.Quantity]():
		return new(v.Interface().(resource.Quantity)).String()
	}
	fields := map[string]any{}
	addFields(fields, v)
	return fields
}

func addFields(fields map[string]any, v reflect.Value) {
	for field, value := range v.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "" && field.Anonymous:
			addFields(fields, value)
		case name == "", strings.HasPrefix(options, "omit") && value.IsZero():
		default:
			fields[name] = encode(value)
		}
	}
}

// formatDuration writes d without the units µs and ns.
func formatDuration(d time.Duration) string {
	if d != 0 && d.Abs() < time.Millisecond {
		return strconv.FormatFloat(float64(d)/float64(time.Millisecond), 'f', -1, 64) + "ms"
	}
	return d.String()
}
