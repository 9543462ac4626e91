// Package eventloop reads many TCP connections in one goroutine, on Linux. A connection without input
// needs no goroutine, and the answers to several connections share one write for each destination.
//
// A [Loop] works in turns. It asks epoll which connections have input, runs one step of the [Reader] of
// each, and then flushes what they have sent. Without work it waits in Go's poller, which costs less
// than a thread that blocks in epoll_wait. The connections themselves are removed from Go's poller:
// otherwise each message would wake the runtime as well.
//
// A step must not wait. Code that has to calls backlog.Via.BeforeWait first. Another goroutine then
// continues the loop, and the step goes on in an ordinary goroutine. Package looptest finds waits
// that lack this call.
//
// A further goroutine joins while turns take long, or when a step is blocked all the same, for example
// by a lock. It ends when there is too little work for two.
package eventloop
