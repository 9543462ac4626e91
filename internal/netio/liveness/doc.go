// Package liveness detects callees that have gone silent.
//
// A callee is unreachable when its host does not acknowledge TCP segments. The host's kernel acknowledges them even while
// the callee computes, so this check needs no setting. A callee is unresponsive when it does not answer a ping. Pings also
// detect a frozen process and work through proxies, but a handler that blocks looks the same. So an unanswered ping ends a
// session only if that is configured (see [Limits]), if the callee blocks an election, or if its instance has a second
// session (see [SuspicionLevel]).
//
// Without any setting, a silent callee gives way to the callees that could take its place; see [Silence] and
// [Watch.ProbeHost]. A callee that has no such rival is pinged only while it has a call, so that the status can name it.
//
// TCP_USER_TIMEOUT is not used: it also ends a live peer whose receive window is full.
package liveness
