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
          WampProcedure declares a procedure of a realm: its URI and its invocation policy, for all
          routers of a WampCluster as one dealer. Deleting it kicks nobody off: callees stay registered
          under the policy they have.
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
            description: WampProcedureSpec declares how a procedure is shared between
              its callees.
            properties:
              clusterRef:
                description: clusterRef names the WampCluster that serves the procedure.
                properties:
                  name:
                    description: name of the WampCluster.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: write the name of a WampCluster
                      rule: self.size() > 0
                  namespace:
                    description: |-
                      namespace of the WampCluster; the namespace of this object when absent. A WampCluster in
                      another namespace has to allow this one in its allowedNamespaces.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - message: 'clusterRef cannot be changed: delete this WampProcedure
                    and create it anew with the other cluster'
                  rule: self == oldSelf
              concurrency:
                description: |-
                  concurrency is how many calls a callee has at once at most, whichever callers they come from; a
                  callee that registers with a smaller one keeps its own. Calls beyond what all callees may have
                  wait, and their senders with them. From 1 to 1000000; absent, callees decide.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: write a number of calls from 1 to 1000000
                  rule: self >= 1 && self <= 1000000
              enforcement:
                default: Require
                description: |-
                  enforcement says what happens to a REGISTER that asks for another policy: Require refuses
                  it, Override applies the declared one.
                enum:
                - Require
                - Override
                type: string
              hold:
                description: |-
                  hold is how long a call waits while the procedure has no callee, so that the restart of the
                  only callee loses no call; after that the call is answered with
                  wamp.error.no_such_procedure. A duration from 0s to 5m; absent or 0s, calls do not wait.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: write a duration from 0s to 5m, for example 5s
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    <= duration('5m')
              http:
                description: |-
                  http makes an HTTP service answer the calls. Every router registers as a callee for it, so invoke has
                  to be random or roundrobin; without selection the caller's router sends the request. The WampProcedure
                  has to be in the namespace of its WampRealm.
                properties:
                  format:
                    default: JSON
                    description: |-
                      format: with JSON the body has procedure, args and kwargs, and the JSON of the response is the result.
                      With Request the caller passes method, url (below the declared one), body, headers and params, and gets
                      code, content and headers, as from the RESTCallee of Crossbar.io.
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
                          - message: write a header name of letters, digits, '-',
                              '_' and '.', for example Authorization
                            rule: self.matches('^[A-Za-z0-9_.-]+$')
                          - message: 'the router controls this header: remove it'
                            rule: '!self.matches(''^(?i)(host|connection|content-length|transfer-encoding|accept-encoding|te|trailer|upgrade|webhook-(id|timestamp|signature))$'')'
                        secretRef:
                          description: secretRef names a value in a Secret that is
                            the whole value of the header.
                          properties:
                            key:
                              description: key in the Secret's data.
                              maxLength: 253
                              type: string
                              x-kubernetes-validations:
                              - message: write a key of the Secret's data
                                rule: self.size() > 0
                            name:
                              description: name of the Secret.
                              maxLength: 253
                              type: string
                              x-kubernetes-validations:
                              - message: write the name of a Secret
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
                          - message: write one line without control characters
                            rule: '!self.matches(''[[:cntrl:]]'')'
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: write either value or secretRef
                        rule: has(self.value) != has(self.secretRef)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  maxResponseBytes:
                    default: 1048576
                    description: maxResponseBytes bounds the body of a response, after
                      decompression. From 1 to 16777216.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write a number from 1 to 16777216
                      rule: self >= 1 && self <= 16777216
                  method:
                    default: POST
                    description: method of the requests.
                    enum:
                    - POST
                    - PUT
                    - PATCH
                    type: string
                  retries:
                    default: 2
                    description: |-
                      retries is how often a request is repeated that could not be sent, or got the status 429 or 503. Those
                      of an idempotent procedure are also repeated after a timeout, a broken connection, 502 and 504. From 0
                      to 10.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write a number from 0 to 10
                      rule: self >= 0 && self <= 10
                  signingSecretRef:
                    description: |-
                      signingSecretRef names the secret that signs requests as Standard Webhooks specifies: whsec_ followed
                      by a key in base64. Without it requests are not signed.
                    properties:
                      key:
                        description: key in the Secret's data.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: write a key of the Secret's data
                          rule: self.size() > 0
                      name:
                        description: name of the Secret.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: write the name of a Secret
                          rule: self.size() > 0
                    required:
                    - key
                    - name
                    type: object
                    x-kubernetes-map-type: atomic
                  timeout:
                    default: 30s
                    description: timeout of one attempt, until the end of the response.
                      A duration from 1ms to 24h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write a duration from 1ms to 24h, for example 30s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1ms') && duration(self) <= duration('24h')
                  url:
                    description: url of the requests. spec.egress of the WampCluster
                      has to allow its host.
                    maxLength: 2048
                    type: string
                    x-kubernetes-validations:
                    - message: write an http or https URL without user, password,
                        white space and '#', for example https://api.example.com/orders
                      rule: self.matches('^https?://[^\\s?#@/:][^\\s?#@/]*([/?][^\\s#]*)?$')
                        && isURL(self)
                required:
                - url
                type: object
              idempotent:
                description: |-
                  idempotent says that the procedure may be called twice for one call: when a callee, or its
                  replica, is lost with the call, the call is sent to the next callee instead of being
                  answered with wamp.error.canceled. Progressive calls are not sent again, nor is a call of
                  which a progressive result has been passed on.
                type: boolean
              invoke:
                default: single
                description: 'invoke is the invocation policy: which callee gets a
                  call.'
                enum:
                - single
                - roundrobin
                - random
                - first
                - last
                type: string
              latencyTarget:
                description: |-
                  latencyTarget is the time within which 99 % of the calls should be answered. It affects no call:
                  routers count the calls that take longer, and an alert fires when they are more than 1 %. A
                  duration from 1ms to 24h; absent, there is no such alert.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: write a duration from 1ms to 24h, for example 250ms
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    >= duration('1ms') && duration(self) <= duration('24h')
              match:
                default: exact
                description: |-
                  match says how the uri is matched with that of a call: exact; prefix, character by
                  character, so that "com.example" also matches com.examples.add and "com.example." does
                  not; or wildcard, in which an empty component stands for any one, as in "com..add". A call
                  goes to the exact procedure if there is one, else to the longest prefix, else to a
                  wildcard. The same uri with another match is another procedure.
                enum:
                - exact
                - prefix
                - wildcard
                type: string
                x-kubernetes-validations:
                - message: 'match cannot be changed: delete this WampProcedure and
                    create it anew with the other match'
                  rule: self == oldSelf
              outlierDetection:
                description: |-
                  outlierDetection ejects callees that fail one call after another. Calls go to the other callees
                  then, with every policy and selection. outlierDetection: {} has the defaults. Without it, no callee
                  is ejected.
                properties:
                  baseEjectionTime:
                    default: 30s
                    description: |-
                      baseEjectionTime is how long a callee is ejected the first time. If it fails its first call after
                      that, it is ejected for twice as long. While it works, the time becomes shorter again. A duration
                      from 1s to 1h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write a duration from 1s to 1h, for example 30s
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('1h')
                  consecutiveFailures:
                    default: 5
                    description: |-
                      consecutiveFailures is how many calls in a row a callee must fail to be ejected, counted over the
                      callers of all routers. From 1 to 1000.
                    format: int32
                    type: integer
                    x-kubernetes-validations:
                    - message: write a number of calls from 1 to 1000
                      rule: self >= 1 && self <= 1000
                  maxEjectionTime:
                    default: 5m
                    description: |-
                      maxEjectionTime is the longest time that a callee is ejected. If it is shorter than
                      baseEjectionTime, that applies. A duration from 1s to 24h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write a duration from 1s to 24h, for example 5m
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                        >= duration('1s') && duration(self) <= duration('24h')
                type: object
              realm:
                description: |-
                  realm is the URI of the realm, as clients write it in HELLO; a WampRealm of the same
                  cluster has to declare it.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: write a URI of components with one dot between them, without
                    white space and '#', for example realm1 or com.example.realm
                  rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                - message: 'URIs that begin with ''wamp.'' belong to the protocol:
                    choose another realm, for example realm1'
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'realm cannot be changed: delete this WampProcedure and
                    create it anew with the other realm'
                  rule: self == oldSelf
              rotation:
                default: Cluster
                description: |-
                  rotation says how far a roundrobin rotation reaches: Cluster is one rotation for all
                  replicas, exact in itself; with Replica each replica has a rotation of its own over all
                  callees, which saves a call the way over the replica that deals the turns. Other policies
                  are not affected.
                enum:
                - Cluster
                - Replica
                type: string
              selection:
                description: |-
                  selection chooses the callee of a call. It applies to the policies random and roundrobin. Callees
                  and callers need no change. Without it, invoke alone decides, as in routers that do not know this
                  field.
                properties:
                  by:
                    description: |-
                      by names the rule. Key: calls with the same key go to the same callee, whichever router the caller
                      is connected to. LocalFirst: a callee that is connected to the caller's router gets the call, and
                      others when there is none with room; that saves a hop. LeastBusy:
                      the callee with the fewest open calls for its concurrency, counted over the callers of all routers.
                      When each callee has as many as its concurrency allows, calls wait in one queue for the whole
                      cluster, and the first callee with room gets the next.
                    enum:
                    - Key
                    - LocalFirst
                    - LeastBusy
                    type: string
                  key:
                    description: |-
                      key names the argument that is the key of a call. The option rkey of a CALL goes before it. A key
                      is a string, a number, a boolean or binary data; a call without one goes to the callee that invoke
                      chooses.
                    properties:
                      argument:
                        description: argument is the place of a positional argument,
                          from 0 to 99.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: write the place of an argument from 0, the first,
                            to 99
                          rule: self >= 0 && self <= 99
                      keyword:
                        description: keyword is the name of a keyword argument.
                        maxLength: 255
                        minLength: 1
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: write either argument or keyword
                      rule: has(self.argument) != has(self.keyword)
                required:
                - by
                type: object
                x-kubernetes-validations:
                - fieldPath: .key
                  message: 'key needs by: Key'
                  rule: '!has(self.key) || self.by == ''Key'''
              standbys:
                default: 1
                description: |-
                  standbys is how many callees besides the first make the procedure redundant; it decides
                  the condition Redundant and nothing else. With invoke: single, which has no standbys, it is not
                  looked at, and Redundant holds with the reason SingleCallee. From 0 to 1000.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: write a number of standbys from 0 to 1000
                  rule: self >= 0 && self <= 1000
              timeout:
                description: |-
                  timeout is how long a call of the procedure may take: a call that asks for no timeout, or for a
                  longer one, gets this one. When it is over the caller gets wamp.error.timeout and the callee is
                  told to stop. With progressive results it counts from one to the next. A duration from 1ms to
                  24h; absent, calls have the timeout that they ask for.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: write a duration from 1ms to 24h, for example 30s
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self)
                    >= duration('1ms') && duration(self) <= duration('24h')
              uri:
                description: uri of the procedure, or the pattern that match says
                  it is. At most 255 characters.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: 'URIs that begin with ''wamp.'' belong to the protocol:
                    begin with a domain of your own, for example com.example.add'
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'uri cannot be changed: delete this WampProcedure and create
                    it anew with the other uri'
                  rule: self == oldSelf
            required:
            - clusterRef
            - realm
            - uri
            type: object
            x-kubernetes-validations:
            - fieldPath: .uri
              message: write a URI of components with one dot between them, without
                white space and '#', for example com.example.add
              rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
            - fieldPath: .uri
              message: 'with match: prefix write the beginning of a URI, without white
                space and ''#'', for example com.example. (with the dot it matches
                whole components only)'
              rule: self.match != 'prefix' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*[.]?$')
            - fieldPath: .uri
              message: 'with match: wildcard write a URI in which an empty component
                stands for any, without white space and ''#'', for example com..add'
              rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
            - fieldPath: .selection
              message: 'selection needs invoke: random or roundrobin, which leave
                the choice of the callee open'
              rule: '!has(self.selection) || self.invoke == ''random'' || self.invoke
                == ''roundrobin'''
            - fieldPath: .http
              message: 'http needs invoke: random or roundrobin, since every router
                is a callee'
              rule: '!has(self.http) || self.invoke == ''random'' || self.invoke ==
                ''roundrobin'''
          status:
            default:
              observedGeneration: -1
            description: |-
              WampProcedureStatus says what the routers know of the procedure. It is written when something
              changed in it, never for a call.
            properties:
              activeCallee:
                description: |-
                  activeCallee is the callee that gets the calls, as replica/session, where the policy
                  chooses one (single, first, last); "all" where it shares them (roundrobin, random);
                  "none" when there is no callee.
                type: string
              calleeList:
                description: calleeList has the first 20 callees in the order of the
                  list.
                items:
                  description: CalleeStatus is one callee, in the order in which the
                    invocation policy sees it.
                  properties:
                    ejectedUntil:
                      description: ejectedUntil is when the callee gets calls again
                        that outlierDetection has ejected.
                      format: date-time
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
                      description: 'stamp orders the callees: about the microseconds
                        since 1970 at which it registered.'
                      format: int64
                      type: integer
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
              observedGeneration:
                description: observedGeneration is the generation that this status
                  speaks of.
                format: int64
                type: integer
              registration:
                description: |-
                  registration is the id of the registration, the same on every router; absent when
                  nobody has registered the procedure.
                format: int64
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
