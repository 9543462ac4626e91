package gossip

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/hashicorp/memberlist"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// minDelegateVersion is the lowest memberlist DelegateProtocolVersion announced by any release that can share a cluster with this
// release.
const minDelegateVersion = 8

// announceVersions sets the protocol versions that gossip announces.
//
// memberlist keeps a minimum, a current and a maximum version for each member, and refuses to merge unless every member's
// current version is within the range of every other. So a release announces the oldest version that it speaks as its
// current version. As its minimum it announces the previous release's current version, even if it no longer speaks that.
// NotifyAlive and the handshake of links check the versions that are really spoken.
//
// To drop a version, raise Versions.Least in one release, and minDelegateVersion to the same number in the next one.
func announceVersions(m *memberlist.Config, speaks member.Versions) {
	m.DelegateProtocolMin = uint8(min(minDelegateVersion, speaks.Least))
	m.DelegateProtocolVersion = uint8(speaks.Least)
	m.DelegateProtocolMax = uint8(speaks.Most)
}

// incompatibleVersionPattern matches memberlist's error for a member with an incompatible version. The joining
// side gets it as an error. The other side only has it in its log.
var incompatibleVersionPattern = regexp.MustCompile(`Node '([^']*)' delegate protocol version \((\d+)\) is incompatible: \[\d+, (\d+)\]`)

// olderMember is the placeholder in error texts for a member whose name memberlist does not report.
const olderMember = "of an older release"

// gossipLog receives memberlist's log. Everything except incompatible versions is discarded.
type gossipLog struct{ *Gossip }

func (l gossipLog) Write(b []byte) (int, error) {
	l.parseIncompatible(string(b))
	return len(b), nil
}

// parseIncompatible reports whether message is memberlist's error for an incompatible version. If so, it returns a clearer
// error text, and logs it once for each member.
func (g *Gossip) parseIncompatible(message string) (text string, ok bool) {
	found := incompatibleVersionPattern.FindStringSubmatch(message)
	if found == nil {
		return "", false
	}
	version, err := strconv.Atoi(found[2])
	if err != nil {
		return "", false
	}
	most, err := strconv.Atoi(found[3])
	if err == nil && most < g.versions.Least {
		// Some member is too old for this router. Its name is unknown, because memberlist's message names only the newer
		// member.
		return g.logIncompatible(olderMember, member.Versions{Least: most, Most: most}), true
	}
	return g.logIncompatible(found[1], member.Versions{Least: version, Most: version}), true
}

// logIncompatible logs a member with an incompatible version once, and returns the error text.
func (g *Gossip) logIncompatible(name string, speaks member.Versions) string {
	text := member.Incompatible(member.ID(name), speaks, g.id, g.versions)
	g.mu.Lock()
	logged := g.refused[name]
	g.refused[name] = true
	g.mu.Unlock()
	if !logged {
		g.logger.Warn("refused a router with an incompatible version", "error", text)
	}
	return text
}

// NotifyAlive implements memberlist.AliveDelegate. It refuses members with an incompatible version.
func (g *Gossip) NotifyAlive(n *memberlist.Node) error {
	theirs := member.Versions{Least: int(n.DCur), Most: int(n.DMax)}
	if _, ok := g.versions.Common(theirs); !ok {
		return fmt.Errorf("%s", g.logIncompatible(n.Name, theirs))
	}
	return nil
}
