package wire

import (
	"fmt"
	"math"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Payload describes the arguments of calls and events: a number of records, a number of doubles, or else one string of Size bytes.
type Payload struct {
	Size, Records, Doubles int
	// Chinese makes the string consist of characters of three bytes, which a router must check as UTF-8.
	Chinese bool
}

func (p Payload) String() string {
	switch {
	case p.Doubles > 0:
		return fmt.Sprintf("%d doubles", p.Doubles)
	case p.Records == 1:
		return "1 record"
	case p.Records > 1:
		return fmt.Sprintf("%d records", p.Records)
	case p.Chinese:
		return fmt.Sprintf("%d KiB of Chinese", p.Size>>10)
	case p.Size >= 1<<10:
		return fmt.Sprintf("%d KiB", p.Size>>10)
	}
	return fmt.Sprintf("%d B", p.Size)
}

// text returns the string, the list of records in JSON, or the doubles in MessagePack.
func (p Payload) text() string {
	if p.Doubles > 0 {
		return string(p.MessagePack())
	}
	if p.Chinese {
		const sentence = "七号车间的水泵因温度升高而停止运行。"
		return strings.Repeat(sentence, p.Size/len(sentence))
	}
	if p.Records == 0 {
		return strings.Repeat("sixteen letters.", (p.Size+15)/16)[:p.Size]
	}
	records := make([]string, p.Records)
	for i := range records {
		records[i] = fmt.Sprintf(`{"id":%d,"name":"pump %d","ok":%t,"temp":%.2f,"tags":["hall","east"],"at":%d}`,
			48211+37*i, 7+i%6, i%7 != 3, 21.75+0.13*float64(i), 1766637600+i)
	}
	return "[" + strings.Join(records, ",") + "]"
}

// JSON returns the list of arguments in JSON.
func (p Payload) JSON() []byte { return p.arguments(wamp.JSON) }

// MessagePack returns the list of arguments in MessagePack.
func (p Payload) MessagePack() []byte { return p.arguments(wamp.MessagePack) }

func (p Payload) arguments(f wamp.Format) []byte {
	if p.Doubles > 0 {
		doubles := make([]any, p.Doubles)
		for i := range doubles {
			doubles[i] = math.Sin(float64(i + 1))
		}
		return wamp.MustPayload(f, doubles, nil).Args
	}
	list := p.text()
	if p.Records == 0 {
		list = `["` + list + `"]`
	}
	converted, err := wamp.Payload{Format: wamp.JSON, Args: []byte(list)}.In(f)
	if err != nil {
		panic(err) // This cannot happen, because the list is valid JSON.
	}
	return converted.Args
}
