// Package liveness detects callees that have gone silent.
//
// A callee is unreachable when its host does not acknowledge TCP segments. The host's kernel does that
// while the callee computes, so the check needs no setting. A callee is unresponsive when it does not
// answer a ping. That also detects a frozen process and works through proxies, but a handler that blocks
// looks the same, so the check runs only where it is declared, or where there is a [Doubt].
//
// TCP_USER_TIMEOUT is not used: it also ends a live peer whose receive window is full.
package liveness
