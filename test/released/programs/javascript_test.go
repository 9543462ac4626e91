package programs

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestJavaScriptJobRunsInOneInstance(t *testing.T) { compareJob(t, "job.js") }

func TestJavaScriptSendsValuesAsJSONDoes(t *testing.T) {
	compare(t, scenario{
		release: "0.5.0",
		outcome: `[{"average":null}] [[{"reason":{"code":"23505"},"status":"rejected"}]] [{"cache":{},"id":7}] com.shop.conflict ["published"]`,
		play: func(w *world) string {
			w.start("values.js", "shop").awaitReady()
			c := w.join("caller")
			var seen []string
			for _, name := range []string{"average", "batch", "entity", "conflict", "publish"} {
				result, err := c.Call(w.ctx, "com.shop."+name)
				if refused, ok := errors.AsType[*client.Error](err); ok {
					seen = append(seen, refused.URI)
					continue
				}
				must(w.t, err)
				text, err := json.Marshal(result.Args())
				must(w.t, err)
				seen = append(seen, string(text))
			}
			return strings.Join(seen, " ")
		},
	})
}

// With maxBacklog raised, a JavaScript service keeps more unhandled events than the default allows. Release 0.5.0 has no such limit.
func TestJavaScriptKeepsABacklogAboveTheDefaultLimit(t *testing.T) {
	const pieces = 700
	compare(t, scenario{release: "0.5.0", outcome: fmt.Sprintf("stored [%d]", pieces), play: func(w *world) string {
		options := `{"silenceTimeout": 60000, "maxBacklog": 268435456}`
		if w.released {
			options = `{"silenceTimeout": 60000}`
		}
		w.start("backlog.js", "import", "OPTIONS="+options).awaitReady()
		c := w.join("source")
		piece := strings.Repeat("x", 100_000)
		for i := range pieces {
			must(w.t, c.Publish(w.ctx, "com.source.piece", piece, client.PublishOptions{Acknowledge: true}))
			// Make a round trip regularly, so that the events pile up in the client rather than in the router.
			if i%20 == 0 {
				_, err := c.Call(w.ctx, "com.import.ping")
				must(w.t, err)
			}
		}
		must(w.t, c.Publish(w.ctx, "com.source.piece", "", client.PublishOptions{Acknowledge: true}))
		result, err := c.Call(w.ctx, "com.import.finish")
		must(w.t, err)
		return fmt.Sprint("stored ", result.Args())
	}})
}
