package realms

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// This file carries a broker.Announcement to all routers, and waits for their answers; see broker/predecessors.go.

const (
	// announcementTimeout bounds that wait. It leaves time for a ping, and ends before a client's usual timeout of 10 s.
	announcementTimeout = 8 * time.Second
	// answerPoll is how often a waiting session checks that a router is still in reach.
	answerPoll = 100 * time.Millisecond
)

// announcementNote is the content of a wire.NoteTestaments. An answer has only the ID of its question.
type announcementNote struct {
	ID           uint64               `json:"id"`
	Realm        string               `json:"realm,omitempty"`
	Announcement *broker.Announcement `json:"announcement,omitempty"`
}

// openAnnouncements holds a channel for each note that awaits its answer.
type openAnnouncements struct {
	mu     sync.Mutex
	lastID uint64
	byID   map[uint64]chan struct{}
}

func (all *openAnnouncements) open() (id uint64, answered <-chan struct{}) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byID == nil {
		all.byID = map[uint64]chan struct{}{}
	}
	all.lastID++
	all.byID[all.lastID] = make(chan struct{})
	return all.lastID, all.byID[all.lastID]
}

func (all *openAnnouncements) close(id uint64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if answered := all.byID[id]; answered != nil {
		close(answered)
		delete(all.byID, id)
	}
}

// AwaitOlderTestaments implements meta.ConnectedSessions. It asks again if a router is lost or returns meanwhile.
func (st *Set) AwaitOlderTestaments(ctx context.Context, realm string, a *broker.Announcement) {
	ctx, cancel := context.WithTimeout(ctx, announcementTimeout)
	defer cancel()
	for complete := false; !complete && ctx.Err() == nil; {
		peers := st.Node.TestamentPeers()
		answered := make([]bool, len(peers))
		var questions sync.WaitGroup
		for i, peer := range peers {
			questions.Go(func() { answered[i] = st.announceTo(ctx, peer, realm, a) })
		}
		st.publishOlderTestaments(ctx, realm, a)
		questions.Wait()
		complete = !slices.Contains(answered, false) && slices.Equal(peers, st.Node.TestamentPeers())
	}
}

// announceTo sends a to another router, and reports whether that has answered. It gives up when the router is out of reach.
func (st *Set) announceTo(ctx context.Context, peer *registry.Member, realm string, a *broker.Announcement) bool {
	id, answered := st.announcements.open()
	defer st.announcements.close(id)
	links := peer.LinkCount.Load()
	sent := st.sendAnnouncementNote(peer, announcementNote{ID: id, Realm: realm, Announcement: a})
	for {
		select {
		case <-answered:
			return true
		case <-ctx.Done():
			return false
		case <-time.After(answerPoll):
		}
		if !sent || !peer.Up.Load() || peer.LinkCount.Load() != links {
			return false
		}
	}
}

// ReceiveAnnouncement handles a wire.NoteTestaments. It does not block.
func (st *Set) ReceiveAnnouncement(from *registry.Member, content string) {
	var note announcementNote
	if err := json.Unmarshal([]byte(content), &note); err != nil {
		st.Log.Warn("ignoring an unreadable note about a testament", "member", from.ID, "error", err)
		return
	}
	if note.Announcement == nil {
		st.announcements.close(note.ID)
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(st.ctx, announcementTimeout)
		defer cancel()
		st.publishOlderTestaments(ctx, note.Realm, note.Announcement)
		st.sendAnnouncementNote(from, announcementNote{ID: note.ID})
	}()
}

func (st *Set) sendAnnouncementNote(to *registry.Member, note announcementNote) bool {
	content, _ := json.Marshal(note) // cannot fail: it has only texts and numbers
	return st.Node.SendNote(to, wire.Note{Kind: wire.NoteTestaments, Content: string(content)})
}

// publishOlderTestaments returns when this router has published the testaments that must precede the announced session's events:
// those of its own silent sessions, and those of routers that were just lost.
func (st *Set) publishOlderTestaments(ctx context.Context, realm string, a *broker.Announcement) {
	if found := st.Get(realm); found != nil {
		found.Broker.EndSilentPredecessors(ctx, a)
		found.Cluster.AwaitLostRouters(ctx)
	}
}
