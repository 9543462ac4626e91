package link

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/hashicorp/memberlist"
)

var oldKey, newKey, thirdKey = []byte("0123456789abcdef"), []byte("fedcba9876543210fedcba9876543210"), []byte("a third key here")

// tlsHandshake runs a TLS handshake between two keyrings, and returns the errors of both sides.
func tlsHandshake(t *testing.T, a, b *Keyring) error {
	t.Helper()
	one, other := net.Pipe()
	server, client := tls.Server(one, a.TLS()), tls.Client(other, b.TLS())
	refused := make(chan error, 1)
	go func() {
		err := server.Handshake()
		_ = one.Close()
		refused <- err
	}()
	err := client.Handshake()
	_, _ = client.Read(make([]byte, 1)) // read the server's response, so that its write does not block
	_ = other.Close()
	return errors.Join(err, <-refused)
}

// Replicas that are one step of a key rotation apart can link, whichever side dials. A link fails unless each side has the other's
// primary key.
func TestKeysAStepApartLink(t *testing.T) {
	steps := [][][]byte{{oldKey}, {oldKey, newKey}, {newKey, oldKey}, {newKey}}
	for i, a := range steps {
		for j, b := range steps {
			one, err := NewKeyring(a, "test")
			if err != nil {
				t.Fatal(err)
			}
			other, err := NewKeyring(b, "test")
			if err != nil {
				t.Fatal(err)
			}
			want := hasKey(a, b[0]) && hasKey(b, a[0])
			if err := tlsHandshake(t, one, other); (err == nil) != want {
				t.Errorf("handshake between rotation steps %d and %d: error = %v, want success = %t", i, j, err, want)
			}
			if near := i-j <= 1 && j-i <= 1; near && !want {
				t.Errorf("the keys of the adjacent rotation steps %d and %d are incompatible", i, j)
			}
		}
	}
}

// The gossip keyring ends up with exactly the requested keys, with the first as the primary key. That holds for any previous content,
// and during concurrent reads.
func TestRingFollowsKeys(t *testing.T) {
	k, err := NewKeyring([][]byte{oldKey}, "test")
	if err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	var readers sync.WaitGroup
	readers.Go(func() { // Read the keyring concurrently, as memberlist does for each packet.
		for {
			select {
			case <-stop:
				return
			default:
			}
			for _, key := range k.Gossip.GetKeys() {
				if memberlist.ValidateKey(key) != nil {
					t.Error("a concurrent reader got an invalid key")
				}
			}
		}
	})
	all := [][][]byte{
		{oldKey}, {oldKey, newKey}, {newKey, oldKey}, {newKey}, {oldKey, newKey, thirdKey}, {oldKey, thirdKey},
		{thirdKey, newKey, oldKey}, {newKey},
	}
	for range 20 {
		for _, keys := range all {
			if err := k.Replace(keys, false); err != nil {
				t.Fatal(err)
			}
			ring := k.Gossip.GetKeys()
			if len(ring) != len(keys) || !slices.Equal(ring[0], keys[0]) || slices.ContainsFunc(keys, func(key []byte) bool { return !hasKey(ring, key) }) {
				t.Fatalf("after setting the keys %q, the keyring has %q; want the same keys and the same primary key", keys, ring)
			}
		}
	}
	close(stop)
	readers.Wait()
}
