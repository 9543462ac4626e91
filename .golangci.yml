version: "2"
run:
  build-tags: [flaws]
linters:
  default: standard
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errorlint
    - misspell
    - modernize
    - nolintlint
    - unconvert
    - unparam
    - usestdlibvars
  settings:
    depguard:
      rules:
        server: # router/internal is the server
          files: ["**/router/*/**", "!**/router/internal/**", "!$test"]
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: only package router imports the server}
            - {pkg: github.com/wamp-operator/wamp-operator/router$, desc: the libraries are below the server}
        # The layers of the server, from the top. A package imports only those of lower layers, and its own subpackages.
        # Only metrics, report, login and realms, which are above all these layers, import each other.
        layer-apis:
          files: ["**/router/internal/meta/**", "**/router/internal/httpapi/**", "**/router/internal/outgoing/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/dealer
            - github.com/wamp-operator/wamp-operator/router/internal/broker
            - github.com/wamp-operator/wamp-operator/router/internal/cluster
            - github.com/wamp-operator/wamp-operator/router/internal/failover
            - github.com/wamp-operator/wamp-operator/router/internal/registry
            - github.com/wamp-operator/wamp-operator/router/internal/session
            - github.com/wamp-operator/wamp-operator/router/internal/gossip
            - github.com/wamp-operator/wamp-operator/router/internal/access
            - github.com/wamp-operator/wamp-operator/router/internal/admin
            - github.com/wamp-operator/wamp-operator/router/internal/calllog
            - github.com/wamp-operator/wamp-operator/router/internal/departure
            - github.com/wamp-operator/wamp-operator/router/internal/tracing
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        layer-roles:
          files: ["**/router/internal/dealer/**", "**/router/internal/broker/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/cluster
            - github.com/wamp-operator/wamp-operator/router/internal/failover
            - github.com/wamp-operator/wamp-operator/router/internal/registry
            - github.com/wamp-operator/wamp-operator/router/internal/session
            - github.com/wamp-operator/wamp-operator/router/internal/gossip
            - github.com/wamp-operator/wamp-operator/router/internal/access
            - github.com/wamp-operator/wamp-operator/router/internal/admin
            - github.com/wamp-operator/wamp-operator/router/internal/calllog
            - github.com/wamp-operator/wamp-operator/router/internal/departure
            - github.com/wamp-operator/wamp-operator/router/internal/tracing
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        layer-cluster:
          files: ["**/router/internal/cluster/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/cluster/
            - github.com/wamp-operator/wamp-operator/router/internal/failover
            - github.com/wamp-operator/wamp-operator/router/internal/registry
            - github.com/wamp-operator/wamp-operator/router/internal/session
            - github.com/wamp-operator/wamp-operator/router/internal/gossip
            - github.com/wamp-operator/wamp-operator/router/internal/access
            - github.com/wamp-operator/wamp-operator/router/internal/admin
            - github.com/wamp-operator/wamp-operator/router/internal/calllog
            - github.com/wamp-operator/wamp-operator/router/internal/departure
            - github.com/wamp-operator/wamp-operator/router/internal/tracing
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        layer-failover:
          files: ["**/router/internal/failover/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/failover/
            - github.com/wamp-operator/wamp-operator/router/internal/registry
            - github.com/wamp-operator/wamp-operator/router/internal/session
            - github.com/wamp-operator/wamp-operator/router/internal/gossip
            - github.com/wamp-operator/wamp-operator/router/internal/access
            - github.com/wamp-operator/wamp-operator/router/internal/admin
            - github.com/wamp-operator/wamp-operator/router/internal/calllog
            - github.com/wamp-operator/wamp-operator/router/internal/departure
            - github.com/wamp-operator/wamp-operator/router/internal/tracing
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        layer-state:
          files: ["**/router/internal/registry/**", "**/router/internal/session/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/gossip
            - github.com/wamp-operator/wamp-operator/router/internal/access
            - github.com/wamp-operator/wamp-operator/router/internal/admin
            - github.com/wamp-operator/wamp-operator/router/internal/calllog
            - github.com/wamp-operator/wamp-operator/router/internal/departure
            - github.com/wamp-operator/wamp-operator/router/internal/tracing
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        layer-leaves:
          files: ["**/router/internal/gossip/**", "**/router/internal/access/**", "**/router/internal/admin/**", "**/router/internal/calllog/**", "**/router/internal/departure/**", "**/router/internal/tracing/**", "!$test"]
          list-mode: lax
          allow:
            - github.com/wamp-operator/wamp-operator/router/internal/gossip/
            - github.com/wamp-operator/wamp-operator/router/internal/access/
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal, desc: imports go down the layers in docs/architecture.md}
        testing:
          files: ["$all", "!**/router/internal/testing/**", "!$test"]
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/testing, desc: only tests import test support}
        control: # the protocol of the cluster does no I/O
          files: ["**/router/internal/cluster/control/*.go", "**/router/internal/gossip/founding/*.go", "**/router/internal/registry/*.go"]
          deny:
            - {pkg: net, desc: the protocol is driven by the node and does no I/O}
            - {pkg: crypto/tls, desc: the protocol is driven by the node and does no I/O}
            - {pkg: github.com/hashicorp/memberlist, desc: the protocol is driven by the node and does no I/O}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/link, desc: the protocol knows no connections}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/gossip$, desc: the protocol knows no connections}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/wire, desc: the protocol knows no frames}
        tenure: # who may hold knows nothing of who should
          files: ["**/router/internal/failover/tenure/*.go", "!$test"]
          list-mode: strict
          allow:
            - cmp$
            - errors$
            - fmt$
            - maps$
            - math$
            - slices$
            - strings$
            - sync/atomic$
            - time$
            - github.com/fxamacker/cbor/v2
            - github.com/google/btree
            - github.com/wamp-operator/wamp-operator/api/v1alpha1$
            - github.com/wamp-operator/wamp-operator/internal/rules/services$
            - github.com/wamp-operator/wamp-operator/router/internal/gossip/member$
            - github.com/wamp-operator/wamp-operator/router/internal/registry$
            - github.com/wamp-operator/wamp-operator/router/wamp$
        link: # frames are opaque to links
          files: ["**/router/internal/cluster/link/*.go", "**/router/internal/gossip/*.go"]
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/control, desc: links and gossip know nothing of the protocol that they carry}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/registry, desc: links and gossip know nothing of the protocol that they carry}
            - {pkg: github.com/wamp-operator/wamp-operator/router/wamp, desc: links and gossip know nothing of WAMP}
        routing: # calls and events are routed without sockets, so that the simulation can run them
          files: ["**/router/internal/cluster/wire/*.go", "**/router/internal/cluster/ordering/*.go", "**/router/internal/cluster/calls/*.go", "**/router/internal/cluster/events/*.go", "**/router/internal/cluster/core/*.go", "**/router/internal/cluster/waiting/*.go"]
          deny:
            - {pkg: net, desc: only the node does I/O}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster$, desc: the node imports its parts}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/link, desc: frames are sent through package wire}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/gossip$, desc: only the node knows gossip}
        calls: # calls never wait for control, and know nothing of events
          files: ["**/router/internal/cluster/calls/*.go", "**/router/internal/cluster/ordering/*.go", "**/router/internal/cluster/wire/*.go", "**/router/internal/cluster/waiting/*.go"]
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/control, desc: calls only read the registry}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/core, desc: imports point from the node to the frames}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/events, desc: calls and events share only frames}
        below-calls: # the layers are wire, ordering, calls
          files: ["**/router/internal/cluster/wire/*.go", "**/router/internal/cluster/ordering/*.go", "**/router/internal/cluster/events/*.go"]
          deny:
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/calls, desc: imports point from the node to the frames}
            - {pkg: github.com/wamp-operator/wamp-operator/router/internal/cluster/core, desc: imports point from the node to the frames}
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*os.File).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
  exclusions:
    generated: strict
    rules:
      - path: _test\.go
        linters: [unparam, bodyclose, errorlint]
formatters:
  enable: [gofmt]
