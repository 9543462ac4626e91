---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: wampprocedures.wamp-operator.io
spec:
  group: wamp-operator.io
  names:
    categories:
    - wamp
    kind: WampProcedure
    listKind: WampProcedureList
    plural: wampprocedures
    shortNames:
    - wampp
    singular: wampprocedure
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.realm
      name: Realm
      type: string
    - jsonPath: .spec.uri
      name: URI
      type: string
    - jsonPath: .spec.invoke
      name: Policy
      type: string
    - jsonPath: .status.callees
      name: Callees
      type: integer
    - jsonPath: .status.activeCallee
      name: Active
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.activeName
      name: Instance
      type: string
    - jsonPath: .status.conditions[?(@.type=="Redundant")].status
      name: Redundant
      priority: 1
      type: string
    - jsonPath: .spec.match
      name: Match
      priority: 1
      type: string
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      priority: 1
      type: string
    - jsonPath: .status.activePod
      name: Pod
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Reason
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          WampProcedure declares the URI and the invocation policy of a procedure for all routers of a WampCluster. If it
          is deleted, callees stay registered, and the policy under which the oldest of them registered applies.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec is the desired state of the WampProcedure.
            properties:
              clusterRef:
                description: clusterRef names the WampCluster that serves the procedure.
                properties:
                  name:
                    description: name of the WampCluster.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be the name of a WampCluster (a router outside
                        Kubernetes takes any)
                      rule: self.size() > 0
                  namespace:
                    description: |-
                      namespace of the WampCluster. Defaults to the namespace of this object. A WampCluster in another namespace must
                      allow this one in its allowedNamespaces.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - message: 'field is immutable: delete and recreate the WampProcedure'
                  rule: self == oldSelf
              concurrency:
                description: |-
                  concurrency is the maximum number of concurrent calls per callee, from 1 to 1000000. A callee may register with
                  a lower limit. Further calls wait. If unset, only the callee's own limit applies.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: must be between 1 and 1000000
                  rule: self >= 1 && self <= 1000000
              duringHandover:
                description: |-
                  duringHandover selects what happens to open calls during a planned handover. Wait waits for them, up to
                  failover.finishWithin. Overlap lets them finish at the old instance with their old term, while the successor gets the
                  new calls and runs the job. Overlap applies even with failover.exclusive, and does not suit calls with fenced writes.
                  End ends them with wamp.error.canceled, which suits endless streams. If unset, Wait applies. It needs failover.
                enum:
                - Wait
                - Overlap
                - End
                type: string
              enforcement:
                default: Require
                description: |-
                  enforcement specifies what happens to a REGISTER that asks for another policy: Require refuses it, Override
                  applies the declared one.
                enum:
                - Require
                - Override
                type: string
              failover:
                description: failover configures how a standby takes over. An empty
                  object enables it with the defaults.
                properties:
                  exclusive:
                    description: |-
                      exclusive guarantees that only one callee at a time gets calls, even during a network partition. Take-over from a
                      lost router takes one to two seconds. With false it is faster, and each side of a partition may have an active
                      callee. Defaults to true with invoke single, first or last, and cannot be true otherwise. It has no effect with
                      partitionPolicy AllSides. Terms and leases do not depend on it.
                    type: boolean
                  failbackAfter:
                    default: 30s
                    description: |-
                      failbackAfter is how long a preferred instance must be registered and healthy before it replaces the active
                      callee. A switchover is not undone until the preferred instance has restarted or, without returnWithin, its router
                      has. A duration from 0s to 720h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 0s and 720h, for example
                        30s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        <= duration('720h')
                  finishWithin:
                    default: 20s
                    description: |-
                      finishWithin is how long a planned handover waits for each open call of the active instance, and for its job. After
                      that time, most handovers proceed. A failback keeps waiting for calls, but not for the job, so finishWithin must
                      exceed the job's longest step. A switchover fails, unless only streams are open. A stream that is three times as
                      old as finishWithin counts as endless, and a switchover or drain ends it. See also duringHandover. A duration from
                      100ms to 5m.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 100ms and 5m, for example
                        20s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('100ms') && duration(self) <= duration('5m')
                  leaseDuration:
                    description: |-
                      leaseDuration is how long a lease for background work lasts unless the active callee renews it. A successor
                      waits until the lease is released or has expired. A duration from 1s to 5m. Defaults to 5s.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1s and 5m, for example 5s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('5m')
                  maxAttempts:
                    description: |-
                      maxAttempts is the maximum number of deliveries of a call to an idempotent procedure, including the first. From
                      1 to 16. Defaults to 16.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be between 1 and 16
                      rule: self >= 1 && self <= 16
                  prefer:
                    description: |-
                      prefer lists instances in the order in which they should be active; other callees come after them. '*' matches
                      any text, as in billing-east-*. An entry of the form instance@authid applies to that principal only. Requires
                      invoke first or last.
                    items:
                      maxLength: 512
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                  returnWithin:
                    description: |-
                      returnWithin is how long routers wait for an instance to reconnect after its router has stopped or its token has
                      expired. If the instance reconnects in time, it stays active and keeps its selection keys. Its calls wait
                      meanwhile. After a crash, routers wait only for the lease. A stopping router waits no longer than its
                      drainTimeout. A duration from 0s to 5m. If unset or 0s, routers do not wait.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 0s and 5m, for example 5s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        <= duration('5m')
                  unreachableAfter:
                    default: 3s
                    description: |-
                      unreachableAfter ends the session of a callee, active or standby, whose host has not acknowledged TCP for this
                      long. A callee that is merely busy is not affected. A duration from 2s to 1h. Without failover, the open calls of
                      such a callee end after 10s, if another callee has or asks for its procedure.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 2s and 1h, for example 3s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('2s') && duration(self) <= duration('1h')
                  unresponsiveAfter:
                    description: |-
                      unresponsiveAfter ends the session of a callee that has not answered pings for this long. It detects frozen
                      processes, and works behind proxies and sidecars. Set it higher than the longest time for which a handler blocks
                      the callee's process. A duration from 1s to 1h. If unset, an active callee is disconnected after 10s, but only if
                      it has a standby, and a worker's open idempotent calls are sent to another one too. A pool skips a worker after 2s
                      in any case.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1s and 1h, for example 10s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('1h')
                type: object
              hold:
                description: |-
                  hold is how long a call waits while the procedure has no callee, for example while the only one restarts. After
                  that, the call fails with wamp.error.no_such_procedure. A duration from 0s to 5m; with 0s, calls do not wait.
                  Defaults to 10s, or inside a WampService to the service's value.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a duration between 0s and 5m, for example 5s
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    <= duration('5m')
              http:
                description: |-
                  http makes an HTTP service answer the calls. Every router registers as a callee for it, so invoke must be random
                  or roundrobin. Unless selection is set, the caller's router sends the request. The WampProcedure must be in the
                  namespace of its WampRealm.
                properties:
                  format:
                    default: JSON
                    description: |-
                      format selects how a call maps to a request. With JSON, the body has procedure, args and kwargs, and the JSON
                      response is the result. With Request, the caller passes method, url (below the declared one), body, headers and
                      params, and gets code, content and headers, as from the RESTCallee of Crossbar.io.
                    enum:
                    - JSON
                    - Request
                    type: string
                  headers:
                    description: headers are added to each request. At most 16.
                    items:
                      description: HTTPHeader is a header of a request.
                      properties:
                        name:
                          description: name of the header.
                          maxLength: 63
                          type: string
                          x-kubernetes-validations:
                          - message: must be a header name of letters, digits, '-',
                              '_' and '.', for example Authorization
                            rule: self.matches('^[A-Za-z0-9_.-]+$')
                          - message: must not be a header that the router controls
                            rule: '!self.matches(''^(?i)(host|connection|content-length|transfer-encoding|accept-encoding|te|trailer|upgrade|webhook-(id|timestamp|signature))$'')'
                        secretRef:
                          description: secretRef references a Secret key that holds
                            the complete header value.
                          properties:
                            key:
                              description: key in the Secret's data.
                              maxLength: 253
                              type: string
                              x-kubernetes-validations:
                              - message: must be a key of the Secret's data
                                rule: self.size() > 0
                            name:
                              description: name of the Secret.
                              maxLength: 253
                              type: string
                              x-kubernetes-validations:
                              - message: must be the name of a Secret
                                rule: self.size() > 0
                          required:
                          - key
                          - name
                          type: object
                          x-kubernetes-map-type: atomic
                        value:
                          description: value of the header.
                          maxLength: 1024
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: must be one line without control characters
                            rule: '!self.matches(''[[:cntrl:]]'')'
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of value and secretRef must be set
                        rule: has(self.value) != has(self.secretRef)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  maxResponseBytes:
                    default: 1048576
                    description: maxResponseBytes is the maximum size of a response
                      body, after decompression. From 1 to 16777216.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be between 1 and 16777216
                      rule: self >= 1 && self <= 16777216
                  method:
                    default: POST
                    description: method is the HTTP method.
                    enum:
                    - POST
                    - PUT
                    - PATCH
                    type: string
                  retries:
                    default: 2
                    description: |-
                      retries is the maximum number of retries after a failure to send, status 429, or 503 with Retry-After. Requests
                      of an idempotent procedure are also retried after a timeout, a broken connection, 502, any 503, and 504. From 0 to 10.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be between 0 and 10
                      rule: self >= 0 && self <= 10
                  signingSecretRef:
                    description: |-
                      signingSecretRef references the Standard Webhooks signing secret: whsec_ followed by a base64 key. Multiple
                      secrets, separated by whitespace, produce one signature each. If unset, requests are not signed.
                    properties:
                      key:
                        description: key in the Secret's data.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be a key of the Secret's data
                          rule: self.size() > 0
                      name:
                        description: name of the Secret.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be the name of a Secret
                          rule: self.size() > 0
                    required:
                    - key
                    - name
                    type: object
                    x-kubernetes-map-type: atomic
                  timeout:
                    default: 30s
                    description: timeout is the maximum duration of one attempt, including
                      the response body. A duration from 1ms to 24h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1ms and 24h, for example
                        30s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1ms') && duration(self) <= duration('24h')
                  url:
                    description: url is the request URL. spec.egress of the WampCluster
                      must allow its host.
                    maxLength: 2048
                    type: string
                    x-kubernetes-validations:
                    - message: must be an http or https URL without user, password,
                        white space and '#', for example https://api.example.com/orders
                      rule: self.matches('^https?://[^\\s?#@/:][^\\s?#@/]*([/?][^\\s#]*)?$')
                        && isURL(self)
                  urlSecretRef:
                    description: urlSecretRef references a Secret key that holds the
                      URL. Use it for URLs that contain a token.
                    properties:
                      key:
                        description: key in the Secret's data.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be a key of the Secret's data
                          rule: self.size() > 0
                      name:
                        description: name of the Secret.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be the name of a Secret
                          rule: self.size() > 0
                    required:
                    - key
                    - name
                    type: object
                    x-kubernetes-map-type: atomic
                type: object
                x-kubernetes-validations:
                - message: exactly one of url and urlSecretRef must be set
                  rule: has(self.url) != has(self.urlSecretRef)
              idempotent:
                description: |-
                  idempotent allows a call to be executed more than once. A call that is lost with its callee or router is sent to
                  the next callee instead of failing with wamp.error.canceled. Progressive calls, and calls that have delivered a
                  progressive result, are not sent again. Defaults to false, or inside a WampService to the service's value.
                type: boolean
              invoke:
                default: single
                description: |-
                  invoke is the invocation policy: which callee gets a call. single allows one callee, and refuses a second. first
                  sends all calls to the callee that registered first, and last to the one that registered last; the others stand
                  by. roundrobin sends calls to the callees in turn, whichever router the caller is connected to. random picks any
                  callee with equal probability. Defaults to single.
                enum:
                - single
                - roundrobin
                - random
                - first
                - last
                type: string
              latencyTarget:
                description: |-
                  latencyTarget is the time within which 99% of calls should be answered. It does not affect routing: routers
                  count slower calls, and the WampProcedureSlow alert fires when they exceed 1%. A duration from 1ms to 24h. If
                  unset, the alert is disabled.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a duration between 1ms and 24h, for example 250ms
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    >= duration('1ms') && duration(self) <= duration('24h')
              match:
                default: exact
                description: |-
                  match specifies how uri is compared with the URI of a call. prefix compares by character: "com.example" also
                  matches com.examples.add, and "com.example." does not. With wildcard, an empty component matches any value, as
                  in "com..add". A call goes to the exact procedure if there is one, else to the longest prefix, else to a
                  wildcard. The same uri with another match is another procedure.
                enum:
                - exact
                - prefix
                - wildcard
                type: string
                x-kubernetes-validations:
                - message: 'field is immutable: delete and recreate the WampProcedure'
                  rule: self == oldSelf
              outlierDetection:
                description: |-
                  outlierDetection temporarily ejects callees that fail consecutive calls, with any policy and selection. An empty
                  object enables it with the defaults. If unset, no callee is ejected.
                properties:
                  baseEjectionTime:
                    default: 30s
                    description: |-
                      baseEjectionTime is the duration of the first ejection. The duration doubles if the first call after an ejection
                      fails, and decreases again while calls succeed. A duration from 1s to 1h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1s and 1h, for example 30s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('1h')
                  consecutiveFailures:
                    default: 5
                    description: |-
                      consecutiveFailures is the number of consecutive failed calls, across all routers, after which a callee is
                      ejected. From 1 to 1000.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: must be between 1 and 1000
                      rule: self >= 1 && self <= 1000
                  errors:
                    description: |-
                      errors lists the application's errors that mean a broken callee, and count as failures too. Ejections for these
                      errors are ignored while more than half of the callees are ejected. It needs invoke random or roundrobin.
                    items:
                      maxLength: 255
                      pattern: ^[^\s.#]+([.][^\s.#]+)*$
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                  maxEjectionTime:
                    default: 5m
                    description: |-
                      maxEjectionTime is the maximum duration of an ejection. If it is less than baseEjectionTime, baseEjectionTime is
                      used. A duration from 1s to 24h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 1s and 24h, for example
                        5m
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('24h')
                type: object
              queue:
                description: |-
                  queue keeps the callees useful under overload: it bounds the wait for a busy callee, and can let callers take
                  turns. An empty object bounds the wait to half of each call's timeout. If unset, a call waits until its timeout.
                properties:
                  fairness:
                    description: fairness lets the waiting calls of different callers
                      take turns. If unset, the oldest call goes first.
                    properties:
                      attribute:
                        description: attribute is the name of the session's attribute,
                          for example tenant. It is required when by is Attribute.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - message: must have 1 to 63 letters, digits and '_', with
                            a letter first, for example tenant
                          rule: self.matches('^[A-Za-z][A-Za-z0-9_]*$')
                      by:
                        description: |-
                          by selects how waiting calls are grouped into flows: by the caller's Session, its AuthID, or the value of an
                          Attribute. Callers without a verified authid, or without the attribute, share one flow.
                        enum:
                        - Session
                        - AuthID
                        - Attribute
                        type: string
                    required:
                    - by
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .attribute
                      message: attribute must be set when by is Attribute, and only
                        then
                      rule: has(self.attribute) == (self.by == 'Attribute')
                  share:
                    description: |-
                      share selects what is divided evenly among the groups of callers that fairness defines, and among the procedures that
                      share instanceConcurrency. With Calls, each gets the same number of calls. With Time, each occupies the callees for
                      the same time, so slow calls do not crowd out quick ones. If unset, Calls applies.
                    enum:
                    - Calls
                    - Time
                    type: string
                  timeout:
                    description: |-
                      timeout is how long a call may wait for a busy callee. After that, the call fails with wamp.error.timeout and
                      refused_by_router, and has not run. A duration from 0s, which means no wait, to 24h. If unset, only half of the
                      call's timeout bounds the wait.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a duration between 0s and 24h, for example
                        1s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        <= duration('24h')
                type: object
              realm:
                description: realm is the URI of the realm, as clients send it in
                  HELLO; a WampRealm of the same cluster must declare it.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: must be a URI of dot-separated components, without white
                    space and '#', for example realm1 or com.example.realm
                  rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                - message: must not begin with 'wamp.', which is reserved; use another
                    realm, for example realm1
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'field is immutable: delete and recreate the WampProcedure'
                  rule: self == oldSelf
              reroute:
                description: |-
                  reroute lets every callee decline a call with wamp.error.unavailable, as if it had announced call_reroute. The
                  call then goes to another callee, so a handler must raise that error only before it has done any work. Defaults to
                  false, or inside a WampService to the service's value.
                type: boolean
              rotation:
                default: Cluster
                description: |-
                  rotation is the scope of a roundrobin rotation. With Cluster, all routers share one rotation. With Replica, each
                  router has its own rotation over all callees, which saves a network hop. Ignored for other policies.
                enum:
                - Cluster
                - Replica
                type: string
              scalesToZero:
                description: |-
                  scalesToZero declares that no callee is needed, for example because an autoscaler starts one on demand. Without
                  callees, the WampProcedure is then Ready, and neither wamp status nor an alert reports their absence. While there
                  are callees, standbys applies. It does not affect routing: set hold to let calls wait. Ignored with http.
                type: boolean
              selection:
                description: |-
                  selection chooses the callee of a call for the policies random and roundrobin. It requires no change to clients.
                  If unset, invoke alone decides.
                properties:
                  by:
                    description: |-
                      by is the selection rule. Key sends calls with the same key to the same callee, from every router. LocalFirst
                      prefers callees at the caller's router that are below their concurrency, which saves a network hop. LeastBusy
                      chooses the callee with the fewest open calls relative to its concurrency, across all routers. If all callees
                      are at their concurrency, calls wait for the first one that becomes free.
                    enum:
                    - Key
                    - LocalFirst
                    - LeastBusy
                    type: string
                  key:
                    description: |-
                      key names the argument that is the key of a call. The option rkey of a CALL takes precedence. A key is a string,
                      a number, a boolean or binary data; a call without one goes to the callee that invoke chooses.
                    properties:
                      argument:
                        description: argument is the index of a positional argument,
                          from 0 to 99.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: must be between 0 and 99
                          rule: self >= 0 && self <= 99
                      keyword:
                        description: keyword is the name of a keyword argument.
                        maxLength: 255
                        minLength: 1
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: exactly one of argument and keyword must be set
                      rule: has(self.argument) != has(self.keyword)
                  whenBusy:
                    description: |-
                      whenBusy applies to a call whose key belongs to a callee that is at its concurrency. With Spill, the default,
                      another callee takes the call. With Wait, the call waits until the key's callee is free.
                    enum:
                    - Spill
                    - Wait
                    type: string
                required:
                - by
                type: object
                x-kubernetes-validations:
                - fieldPath: .key
                  message: key may only be set when by is Key
                  rule: '!has(self.key) || self.by == ''Key'''
                - fieldPath: .whenBusy
                  message: whenBusy may only be set when by is Key
                  rule: '!has(self.whenBusy) || self.by == ''Key'''
              standbys:
                default: 1
                description: |-
                  standbys is the number of additional callees required for the Redundant condition, from 0 to 1000. It does not
                  affect routing. Ignored for invoke: single, where Redundant is True with the reason SingleCallee.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: must be between 0 and 1000
                  rule: self >= 0 && self <= 1000
              timeout:
                description: |-
                  timeout is the maximum duration of a call, 1ms to 24h. It applies to calls that request no timeout or a longer
                  one. On expiry the caller gets wamp.error.timeout and the callee is interrupted. Each progressive result resets
                  it. If unset, only the caller's timeout applies.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a duration between 1ms and 24h, for example 30s
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    >= duration('1ms') && duration(self) <= duration('24h')
              traffic:
                description: |-
                  traffic assigns a percentage of the calls to each listed group of instances, for example to a canary. An instance
                  with 0 percent gets no new calls.
                items:
                  description: TrafficShare is the share of the calls that a group
                    of instances gets.
                  properties:
                    instances:
                      description: |-
                        instances is the name of an instance, or a pattern in which '*' matches any text, as in billing-canary-*. With
                        the form instance@authid it applies to that principal only.
                      maxLength: 512
                      minLength: 1
                      type: string
                    percent:
                      description: |-
                        percent is the share of the calls that the matching instances get together, from 0 to 100. 0 drains the
                        instances: they finish their calls and get no new ones. With invoke single, first and last, only 0 is allowed. If
                        the active instance is drained, a standby takes over.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be between 0 and 100
                        rule: self >= 0 && self <= 100
                  required:
                  - instances
                  - percent
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: the percentages must not add up to more than 100
                  rule: self.map(t, t.percent).sum() <= 100
              uri:
                description: uri is the URI of the procedure, or a pattern, depending
                  on match. At most 255 characters.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: must not begin with 'wamp.', which is reserved; use a domain
                    of your own, for example com.example.add
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'field is immutable: delete and recreate the WampProcedure'
                  rule: self == oldSelf
            required:
            - clusterRef
            - realm
            - uri
            type: object
            x-kubernetes-validations:
            - fieldPath: .uri
              message: 'must be a URI of dot-separated components, without white space
                and ''#'', for example com.example.add; a pattern needs match: prefix
                or wildcard'
              rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
            - fieldPath: .uri
              message: 'with match: prefix, must be the beginning of a URI, without
                white space and ''#'', for example com.example. (with the dot it matches
                whole components only)'
              rule: self.match != 'prefix' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*[.]?$')
            - fieldPath: .uri
              message: 'with match: wildcard, must be a URI in which an empty component
                stands for any, without white space and ''#'', for example com..add'
              rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
            - fieldPath: .selection
              message: selection may only be set when invoke is random or roundrobin
              rule: '!has(self.selection) || self.invoke == ''random'' || self.invoke
                == ''roundrobin'''
            - fieldPath: .http
              message: http may only be set when invoke is random or roundrobin
              rule: '!has(self.http) || self.invoke == ''random'' || self.invoke ==
                ''roundrobin'''
            - fieldPath: .failover.prefer
              message: prefer may only be set when invoke is first or last
              rule: '!has(self.failover) || !has(self.failover.prefer) || size(self.failover.prefer)
                == 0 || self.invoke == ''first'' || self.invoke == ''last'''
            - fieldPath: .failover.exclusive
              message: exclusive may only be set when invoke is single, first or last
              rule: '!has(self.failover) || !has(self.failover.exclusive) || !self.failover.exclusive
                || self.invoke == ''single'' || self.invoke == ''first'' || self.invoke
                == ''last'''
            - fieldPath: .duringHandover
              message: duringHandover may only be set together with failover
              rule: '!has(self.duringHandover) || has(self.failover)'
            - fieldPath: .traffic
              message: percent must be 0 when invoke is single, first or last
              rule: '!has(self.traffic) || self.invoke == ''random'' || self.invoke
                == ''roundrobin'' || self.traffic.all(t, t.percent == 0)'
            - fieldPath: .traffic
              message: traffic may not be set together with http
              rule: '!has(self.traffic) || !has(self.http)'
            - fieldPath: .outlierDetection.errors
              message: outlierDetection.errors may only be set when invoke is random
                or roundrobin
              rule: self.invoke == 'random' || self.invoke == 'roundrobin' || !has(self.outlierDetection)
                || !has(self.outlierDetection.errors) || size(self.outlierDetection.errors)
                == 0
          status:
            default:
              observedGeneration: -1
            description: status is the most recently observed state of the WampProcedure.
            properties:
              activeCallee:
                description: |-
                  activeCallee is the callee that gets the calls with single, first and last, written as its router and session id
                  with a slash between them. It is "all" with roundrobin and random, and "none" if there is no callee.
                type: string
              activeInstance:
                description: |-
                  activeInstance names the active callee: its instance, else authid@address. It is "all" or "none" in the same
                  cases as activeCallee.
                type: string
              activeName:
                description: activeName is activeInstance, with activePod in place
                  of authid@address if that pod is known.
                type: string
              activePod:
                description: activePod is the pod from which the active callee connects,
                  if that pod is in the namespace of the WampProcedure.
                type: string
              calleeList:
                description: calleeList lists the first 20 callees, in policy order.
                items:
                  description: CalleeStatus describes one callee of a procedure.
                  properties:
                    address:
                      description: address is the remote address of the callee's connection.
                      type: string
                    authid:
                      description: authid is the authid of the callee's session.
                      type: string
                    away:
                      description: away is true while routers wait for the callee
                        to reconnect; see failover.returnWithin.
                      type: boolean
                    drained:
                      description: drained is true while the callee gets no new calls
                        because its entry in traffic has percent 0.
                      type: boolean
                    ejectedUntil:
                      description: ejectedUntil is when the callee's ejection by outlierDetection
                        ends.
                      format: date-time
                      type: string
                    instance:
                      description: instance is the name of the callee, if it has one;
                        see failover.
                      type: string
                    replica:
                      description: replica is the router pod that the callee is connected
                        to.
                      type: string
                    session:
                      description: session is the id of the callee's WAMP session.
                      format: int64
                      type: integer
                    stamp:
                      description: stamp orders the callees. It is the approximate
                        registration time, in microseconds since the Unix epoch.
                      format: int64
                      type: integer
                    unreachable:
                      description: unreachable is true while the callee's host does
                        not acknowledge TCP, or its process is frozen.
                      type: boolean
                  required:
                  - replica
                  - session
                  - stamp
                  type: object
                maxItems: 20
                type: array
                x-kubernetes-list-type: atomic
              callees:
                description: callees is the number of callees.
                format: int32
                type: integer
              conditions:
                description: |-
                  conditions are Accepted, Programmed, Available, Redundant, Stalled and Ready; with spec.http also
                  ResolvedRefs.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              ejectedCallees:
                description: ejectedCallees is the number of callees that outlierDetection
                  has ejected.
                format: int32
                type: integer
              lastActiveChange:
                description: lastActiveChange is the latest change of the active callee.
                properties:
                  cause:
                    description: |-
                      cause is Registered, CalleeLeft, RouterLost, Unreachable, Ejected, Recovered, Drain, NotReturned,
                      Switchover, Failback, InstanceDrained, JobFailed or LoadFailed.
                    type: string
                  from:
                    description: from is the previous active callee, in the format
                      of activeInstance. Unset if there was none.
                    type: string
                  time:
                    description: time is when a router noticed the change.
                    format: date-time
                    type: string
                  to:
                    description: to is the new active callee. Unset if there is none.
                    type: string
                required:
                - cause
                - time
                type: object
              observedGeneration:
                description: observedGeneration is the generation that this status
                  is based on.
                format: int64
                type: integer
              registration:
                description: registration is the registration id, which is the same
                  on every router. Unset if there is no callee.
                format: int64
                type: integer
              service:
                description: service is the name of the WampService that the procedure
                  belongs to, and whose policy and failover it has.
                type: string
              term:
                description: |-
                  term is a number that grows each time a callee becomes active, if the procedure has failover. A callee can use
                  it as a fencing token.
                format: int64
                type: integer
              unreachableCallees:
                description: unreachableCallees is the number of callees whose host
                  or process does not respond.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.uri
    served: true
    storage: true
    subresources:
      status: {}
