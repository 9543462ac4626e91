package wamp

import "testing"

// With enc_algo, a binary payload may replace the arguments. It survives conversion to other serializations.
func TestTransparentPayload(t *testing.T) {
	frame := []byte(`[16,1,{"enc_algo":"mqtt"},"com.x","\u0000AAH/"]`)
	for _, f := range Formats {
		var m, again Message
		if err := Decode(JSON, frame, &m); err != nil {
			t.Fatal(err)
		}
		if err := Decode(f, Append(nil, f, &m), &again); err != nil {
			t.Fatalf("decoding in %v: %v", f, err)
		}
		back, err := again.Payload.In(JSON)
		if err != nil || string(back.Args) != `"\u0000AAH/"` || back.Kwargs != nil {
			t.Errorf("the payload after a round trip through %v is %s, %v, want the original binary value", f, back.Args, err)
		}
		if _, _, err := m.Payload.Decode(); err == nil {
			t.Error("Payload.Decode accepts a transparent payload, want an error")
		}
	}
	for _, wrong := range []string{
		`[16,1,{},"com.x","\u0000AAH/"]`, `[16,1,{"enc_algo":"mqtt"},"com.x",7]`, `[16,1,{"enc_algo":"mqtt"},"com.x","a",{}]`,
	} {
		if err := Decode(JSON, []byte(wrong), new(Message)); err == nil {
			t.Errorf("the invalid frame %s is accepted", wrong)
		}
	}
}

// ABORT may carry arguments that explain its reason.
func TestAbortWithArguments(t *testing.T) {
	var m Message
	if err := Decode(JSON, []byte(`[3,{"message":"no"},"com.x",["why"],{"more":1}]`), &m); err != nil || string(m.Payload.Args) != `["why"]` {
		t.Errorf("Decode() = %v with the arguments %s, want no error and the argument why", err, m.Payload.Args)
	}
}
