package gossip

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func openInbox(t *testing.T, g *Gossip) *Inbox {
	t.Helper()
	in, err := g.OpenInbox()
	must.Succeed(t, err)
	t.Cleanup(in.Close)
	return in
}

// sealedPart returns a part as PushList makes it.
func sealedPart(t *testing.T, to Invitation, id partID, data []byte) *listPart {
	t.Helper()
	sealer, err := to.Key.cipher()
	must.Succeed(t, err)
	return &listPart{Inbox: to.Inbox, List: id.list, Index: id.index, Sealed: sealer.Seal(nil, id.nonce(), data, nil)}
}

// Both members push several lists at once, so that exchanges overlap in both directions.
func TestPushedListsArriveWhole(t *testing.T) {
	a, b := startNamedMember(t, "shop", "a"), startNamedMember(t, "shop", "b")
	var pushes sync.WaitGroup
	for from, to := range map[*Gossip]*Gossip{a: b, b: a} {
		for _, size := range []int{1, partSize, partSize + 1} {
			in := openInbox(t, to)
			list := make([]byte, size)
			_, _ = rand.Read(list)
			pushes.Go(func() {
				parts, err := from.PushList(t.Context(), &in.Invitation, 1, list)
				if err != nil {
					t.Errorf("pushing %d bytes: %v", size, err)
					return
				}
				got, err := in.Take(1, parts, nil)
				if err != nil || !bytes.Equal(got, list) {
					t.Errorf("Take = %d bytes, %v; want the %d pushed bytes", len(got), err, size)
				}
			})
		}
	}
	pushes.Wait()
}

func TestPushToAnotherClusterFails(t *testing.T) {
	in := openInbox(t, startMember(t, "shop"))
	if _, err := startMember(t, "bank").PushList(t.Context(), &in.Invitation, 1, []byte("list")); err == nil {
		t.Error("PushList succeeded, want an error")
	}
}

// Gossip has no key here, so the test sees what a holder of the cluster's key would see.
func TestClusterKeyDoesNotRevealAPushedList(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	defer listener.Close()
	g := startMember(t, "shop")
	to := openInbox(t, g).Invitation
	to.Address = listener.Addr().String()
	list := bytes.Repeat([]byte("com.example.secret"), 100)
	var push sync.WaitGroup
	defer push.Wait()
	push.Go(func() { _, _ = g.PushList(t.Context(), &to, 1, list) })
	conn, err := listener.Accept()
	must.Succeed(t, err)
	defer conn.Close()
	must.Succeed(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	seen := make([]byte, len(list))
	_, err = io.ReadFull(conn, seen)
	must.Succeed(t, err)
	if bytes.Contains(seen, []byte("secret")) {
		t.Error("the exchange carries the list in the clear")
	}
}

func TestInboxIgnoresPartsThatItDoesNotExpect(t *testing.T) {
	g := &Gossip{}
	first := partID{list: 1}
	for name, part := range map[string]func(in *Inbox) *listPart{
		"key of another link": func(in *Inbox) *listPart {
			other := openInbox(t, g).Invitation
			other.Inbox = in.Invitation.Inbox
			return sealedPart(t, other, first, []byte("list"))
		},
		"moved to another list": func(in *Inbox) *listPart {
			p := sealedPart(t, in.Invitation, first, []byte("list"))
			p.List++
			return p
		},
		"moved within its list": func(in *Inbox) *listPart {
			p := sealedPart(t, in.Invitation, first, []byte("list"))
			p.Index++
			return p
		},
		"too large": func(in *Inbox) *listPart { return sealedPart(t, in.Invitation, first, make([]byte, partSize+1)) },
		"list is finished": func(in *Inbox) *listPart {
			in.Discard(1)
			return sealedPart(t, in.Invitation, first, []byte("list"))
		},
		"inbox is closed": func(in *Inbox) *listPart {
			in.Close()
			return sealedPart(t, in.Invitation, first, []byte("list"))
		},
	} {
		in := openInbox(t, g)
		g.mergePart(part(in))
		if len(in.parts) != 0 {
			t.Errorf("%s: the inbox has stored the part", name)
		}
	}
}

func TestInboxIsBounded(t *testing.T) {
	g := &Gossip{}
	in := openInbox(t, g)
	for index := range uint32(maxParts + 1) {
		g.mergePart(sealedPart(t, in.Invitation, partID{list: 1, index: index}, []byte("x")))
	}
	if len(in.parts) != maxParts {
		t.Errorf("the inbox has %d parts, want %d", len(in.parts), maxParts)
	}
	if _, err := in.Take(1, maxParts+1, nil); err == nil || len(in.parts) != 0 {
		t.Errorf("Take = %v and left %d parts, want an error and none", err, len(in.parts))
	}
}

func TestTakeWaitsBrieflyForAPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gossip{}
		in := openInbox(t, g)
		g.mergePart(sealedPart(t, in.Invitation, partID{list: 2}, []byte("next")))
		g.mergePart(sealedPart(t, in.Invitation, partID{list: 1, index: 1}, []byte("b")))
		late := sealedPart(t, in.Invitation, partID{list: 1}, []byte("a"))
		time.AfterFunc(mergeWait/2, func() { g.mergePart(late) })
		for i, want := range []string{"ab", "next"} {
			got, err := in.Take(uint64(i+1), uint32(2-i), nil)
			if err != nil || string(got) != want {
				t.Errorf("Take = %q, %v; want %q", got, err, want)
			}
		}
		if _, err := in.Take(3, 1, nil); err == nil {
			t.Error("Take returned a list that was not pushed")
		}
	})
}
