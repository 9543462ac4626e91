package main

import (
	"strings"
	"sync"
	"testing"
)

func TestPasswordOfAnAddressIsNotPrinted(t *testing.T) {
	host := startEcho(t)
	address := "ws://ann:sesame@" + host + "/ws"
	t.Setenv("WAMP_ADDRESS", address)
	expect(t, "", "", "context", "set", "shop", "--address", address)
	for line, trigger := range map[string]string{
		"context":                        "",
		"call echo --realm unknown":      "",
		"subscribe news --count 1":       "publish news",
		"register once --echo --count 1": "call once",
	} {
		var printed output
		var running sync.WaitGroup
		running.Go(func() { run(strings.Fields(line), strings.NewReader(""), &printed, &printed) })
		printed.until(t, host)
		if trigger != "" {
			execute(t, "", strings.Fields(trigger)...)
		}
		running.Wait()
		if strings.Contains(printed.String(), "sesame") {
			t.Errorf("%s printed the password: %s", line, printed.String())
		}
	}
}

func TestPasswordOfAnAdministrationAddressIsNotPrinted(t *testing.T) {
	host := startRouter(t).AdminAddress()
	for _, address := range []string{"http://ann:sesame@" + host, "ann:sesame@" + host + "/elsewhere", "ws://ann:sesame@" + host} {
		_, out, stderr := execute(t, "", "status", "--admin", address)
		if printed := out + stderr; strings.Contains(printed, "sesame") || !strings.Contains(printed, host) {
			t.Errorf("%s: output = %q, want the host and no password", address, printed)
		}
	}
}

func TestCommandsOfThePageHaveNoPassword(t *testing.T) {
	root := command()
	if err := root.ParseFlags(strings.Fields("--address ws://ann:sesame@r0/ws --admin r0:9090,ann:sesame@r1:9090")); err != nil {
		t.Fatal(err)
	}
	source := &webUISource{cmd: root}
	for verb, want := range map[string]string{
		"switchover": "wamp switchover --address ws://ann:xxxxx@r0/ws",
		"calls":      "wamp calls --admin r0:9090,ann:xxxxx@r1:9090",
	} {
		if got := strings.Join(source.CommandLine(verb), " "); got != want {
			t.Errorf("CommandLine = %s, want %s", got, want)
		}
	}
}

func TestUnescapedPasswordIsNotPrinted(t *testing.T) {
	host := startRouter(t).Address()
	// The user name and the start of the password spell the router's address, so the URL leads to the router however it is parsed.
	for _, rest := range []string{"/sesame", "?sesame", "#sesame", `"sesame`, ",sesame", ",%sesame,x"} {
		address := "http://" + host + rest + "@" + host + "/elsewhere"
		exits(t, 0, "context set shop --address "+address)
		t.Setenv("WAMP_ADDRESS", address)
		t.Setenv("WAMP_ADMIN", address)
		for _, line := range []string{"context", "call echo --realm unknown", "status", "status --admin " + address} {
			_, out, stderr := execute(t, "", strings.Fields(line)...)
			if printed := out + stderr; printed == "" || strings.Contains(printed, "sesame") || strings.Contains(printed, "://"+host) {
				t.Errorf("%s with %s: output = %q, want a message without the user name and the password", line, rest, printed)
			}
		}
	}
}
