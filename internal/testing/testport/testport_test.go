package testport

import "testing"

// newPool returns a separate pool, which simulates another test program.
func newPool(t *testing.T) *pool {
	p := &pool{}
	t.Cleanup(func() {
		for _, guard := range p.guards {
			_ = guard.Close()
		}
	})
	return p
}

func TestProgramsShareNoPort(t *testing.T) {
	const length = 22
	programs := []*pool{newPool(t), newPool(t)}
	taken := map[int]bool{}
	for i := range 120 {
		first, err := programs[i%2].reserve(length)
		if err != nil {
			t.Fatal(err)
		}
		for port := first; port < first+length; port++ {
			if taken[port] {
				t.Fatalf("port %d was handed out twice", port)
			}
			taken[port] = true
		}
	}
}

func TestPortInUseIsSkipped(t *testing.T) {
	p := newPool(t)
	first, err := p.reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := listen(first + 1)
	if err == nil { // an error means that the port is already in use, which serves the test too
		defer stranger.Close()
	}
	second, err := p.reserve(1)
	if err != nil || second == first+1 {
		t.Errorf("reserve = %d, %v; want a port other than the occupied %d", second, err, first+1)
	}
}

func TestLongRunUsesItsBlocksAgain(t *testing.T) {
	p := newPool(t)
	for range blocks + 1 {
		if _, err := p.reserve(blockSize / 2); err != nil {
			t.Fatal(err)
		}
	}
	if len(p.guards) != maxOwned {
		t.Errorf("the program owns %d blocks, want %d", len(p.guards), maxOwned)
	}
}
