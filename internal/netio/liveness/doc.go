// Package liveness detects callees that have gone silent.
//
// A callee is unreachable when its host does not acknowledge TCP segments. The host's kernel acknowledges them even while
// the callee computes, so this check needs no setting. A callee is unresponsive when it does not answer a ping. Pings also
// detect a frozen process and work through proxies, but a handler that blocks looks the same. So that check runs only if it
// is configured, if another callee could take over (see [Limits]), or if the callee's instance has a second session (see
// [SuspicionLevel]).
//
// TCP_USER_TIMEOUT is not used: it also ends a live peer whose receive window is full.
package liveness
