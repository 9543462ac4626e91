package wire

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Payload is what calls and events carry: a number of records, or else one string of Size bytes.
type Payload struct{ Size, Records int }

func (p Payload) String() string {
	switch {
	case p.Records == 1:
		return "1 record"
	case p.Records > 1:
		return fmt.Sprintf("%d records", p.Records)
	case p.Size >= 1<<10:
		return fmt.Sprintf("%d KiB", p.Size>>10)
	}
	return fmt.Sprintf("%d B", p.Size)
}

// text returns the string, or the list of records in JSON.
func (p Payload) text() string {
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

func (p Payload) arguments(f wamp.Format) []byte {
	list := p.text()
	if p.Records == 0 {
		list = `["` + list + `"]`
	}
	converted, err := wamp.Payload{Format: wamp.JSON, Args: []byte(list)}.In(f)
	if err != nil {
		panic(err) // the list is well-formed
	}
	return converted.Args
}
