package interop

import "testing"

// A signed webhook reaches the subscriber, and one with another secret is refused.
func TestWebhooksGuideIncoming(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/webhooks")
	w.open("examples/guides/webhooks/README.md")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	w.edit("push.sh", w.ports...)
	subscriber := w.terminal(w.line(".venv/bin/python pushes.py"))
	subscriber.awaitOutput("ready (")
	w.run("sh push.sh")
	subscriber.awaitOutput(w.find("```text\n(.+)"))

	w.edit("push.sh", "demo-secret", "another-secret")
	w.terminal(w.line("sh push.sh")).awaitOutput("wamp.error.authentication_denied")
}

// An event reaches the webhook receiver even if the receiver starts after the event was published.
func TestWebhooksGuideOutgoing(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/webhooks")
	w.open("examples/guides/webhooks/README.md")
	w.skipTo("Send events to a URL")
	httpServerOnFreePort(w, "outgoing.yaml", "receiver.py")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	w.run("wamp publish")
	w.terminal(w.line(".venv/bin/python receiver.py")).awaitOutput(w.find("```text\n(.+)"))
}
