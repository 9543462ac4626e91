package admin

import (
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

func TestOldestIdleConnectionIsClosed(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := server(source{}, nil)
	s.http.ReadTimeout = time.Hour
	go func() { _ = s.Serve(ln) }()
	defer func() { _ = s.http.Close() }()
	idle := make([]net.Conn, maxIdleConns+1)
	for i := range idle {
		if idle[i], err = net.Dial("tcp", ln.Addr().String()); err != nil {
			t.Fatal(err)
		}
		defer idle[i].Close()
	}
	_ = idle[0].SetReadDeadline(time.Now().Add(30 * time.Second))
	if _, err := idle[0].Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("reading from the oldest connection: %v, want its end", err)
	}
	probe := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := probe.Get("http://" + ln.Addr().String() + "/healthz")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("/healthz answers %s, want 200", response.Status)
	}
}
