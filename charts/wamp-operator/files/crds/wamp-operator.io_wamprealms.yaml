---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: wamprealms.wamp-operator.io
spec:
  group: wamp-operator.io
  names:
    categories:
    - wamp
    kind: WampRealm
    listKind: WampRealmList
    plural: wamprealms
    shortNames:
    - wampr
    singular: wamprealm
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.realm
      name: Realm
      type: string
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .status.conditions[?(@.type=="Accepted")].status
      name: Accepted
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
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
        description: 'WampRealm declares a realm of a WampCluster: who may join, and
          what they may do.'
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
            description: spec is the desired state of the WampRealm.
            properties:
              anonymous:
                description: anonymous, if set, admits unauthenticated clients.
                properties:
                  role:
                    description: role is the role of anonymous clients.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - role
                type: object
              authGrants:
                description: |-
                  authGrants lists the procedures of this realm that WampRealms in other namespaces may use as an authenticator or
                  authorizer. Without a grant, routers do not call the procedure for such a WampRealm, and its conditions report
                  RefNotPermitted. At most 16.
                items:
                  description: |-
                    AuthGrant allows WampRealms of other namespaces to name a procedure of this realm as their authenticator or
                    authorizer. Routers then call the procedure with data from the clients of those realms, whatever the permissions of
                    this realm.
                  properties:
                    namespaces:
                      description: |-
                        namespaces lists the namespaces whose WampRealms may use the procedure. "*" matches every namespace that the
                        WampCluster allows.
                      items:
                        maxLength: 63
                        type: string
                      maxItems: 256
                      type: array
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                      - message: must contain at least one name of a namespace, or
                          '*' for all
                        rule: self.size() > 0 && self.all(n, n.matches('^([*]|[-a-z0-9]+)$'))
                    procedure:
                      description: procedure is the exact URI of the granted procedure.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be a URI of dot-separated components, without
                          white space and '#', for example com.example.authenticate
                        rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                  required:
                  - namespaces
                  - procedure
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              authenticators:
                description: authenticators lists procedures that authenticate clients
                  not listed in principals.
                items:
                  description: |-
                    Authenticator is a procedure that authenticates clients not listed in principals. Its arguments are the realm, the
                    authid and a dictionary of details (authmethod, authextra, session, transport, and ticket for that method). It
                    returns a role name, or a dictionary with role and optionally authid and extra (WELCOME.Details.authextra). For
                    wampcra it also returns secret, or the derived key with salt, iterations and keylen. For the method ticket, the
                    procedure must check details.ticket. For cryptosign, it must check details.authextra.pubkey, and the router verifies
                    that the client has the private key. An error, or no answer within 5 seconds, refuses the client.
                  properties:
                    attributes:
                      description: |-
                        attributes selects facts about the client, such as its tenant, from the procedure's answer. A change ends the
                        sessions that the procedure has admitted.
                      properties:
                        fields:
                          additionalProperties:
                            type: string
                          description: |-
                            fields maps the name of each attribute to a field of the answer. Use dots for a nested field, for example
                            extra.tenant. If a field is missing, the attribute is omitted. A field that is not a string is passed as JSON text.
                            At most 16 entries. A client is refused if the names and values of its attributes total more than 1024 characters.
                          maxProperties: 16
                          type: object
                          x-kubernetes-validations:
                          - message: each name must have 1 to 63 letters, digits and
                              '_', with a letter first, for example tenant
                            rule: self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))
                          - message: each value must be a path of 1 to 255 characters,
                              for example org.id
                            rule: self.all(k, self[k].size() >= 1 && self[k].size()
                              <= 255)
                      type: object
                    cookie:
                      description: |-
                        cookie is the name of a web application's session cookie. If a client without other credentials sends it, the
                        procedure gets its value as details.ticket, and must return an authid. The cookie counts only for pages of the
                        router's own origin and of those that allowedOrigins lists, never for "*". Requires ticket or anonymous in methods.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be the name of a cookie, for example session
                        rule: self.matches('^[A-Za-z0-9_.-]+$')
                    methods:
                      description: methods lists the authentication methods that the
                        procedure handles.
                      items:
                        description: AuthMethod is an authentication method, as named
                          in HELLO.Details.authmethods.
                        enum:
                        - anonymous
                        - ticket
                        - wampcra
                        - cryptosign
                        type: string
                      maxItems: 4
                      type: array
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                      - message: must contain at least one of anonymous, ticket, wampcra,
                          cryptosign
                        rule: self.size() > 0
                    procedure:
                      description: procedure is the URI to call.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be a URI of dot-separated components, without
                          white space and '#', for example com.example.authenticate
                        rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                    realm:
                      description: |-
                        realm is the realm of the same cluster in which the procedure is registered. Defaults to this realm. Any client
                        that can register the procedure there controls access to this realm.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be a URI of dot-separated components, without
                          white space and '#', for example realm1 or com.example.realm
                        rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                    wampcra:
                      description: |-
                        wampcra holds the parameters of the salted keys that the procedure returns. Unknown users get a challenge with
                        the same parameters, so that it does not reveal which users exist. Salts should be 16 bytes in base64. If unset,
                        unknown users get an unsalted challenge.
                      properties:
                        iterations:
                          description: iterations is the PBKDF2 iteration count for
                            all users, from 100 to 10000000.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be between 100 and 10000000
                            rule: self >= 100 && self <= 10000000
                        keyLength:
                          default: 32
                          description: keyLength is the length of a key in bytes,
                            before base64 encoding. From 16 to 64.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be between 16 and 64 bytes
                            rule: self >= 16 && self <= 64
                      required:
                      - iterations
                      type: object
                  required:
                  - methods
                  - procedure
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .cookie
                    message: cookie requires ticket or anonymous in methods
                    rule: '!has(self.cookie) || self.methods.exists(m, m == ''ticket''
                      || m == ''anonymous'')'
                maxItems: 4
                type: array
                x-kubernetes-list-type: atomic
              clusterRef:
                description: clusterRef names the WampCluster that serves the realm.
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
                - message: 'field is immutable: delete and recreate the WampRealm'
                  rule: self == oldSelf
              dialect:
                description: |-
                  dialect selects the behavior where Crossbar.io differs from the WAMP specification. Defaults to WAMP. With
                  Crossbar, call timeouts are in seconds, a forbidden disclose_me or disclose_caller is ignored instead of
                  refused, wildcard permissions take precedence over prefix permissions, publishers receive their own retained
                  events, and the meta API uses Crossbar.io's result formats. See docs/migration.md#crossbario for the
                  differences.
                enum:
                - WAMP
                - Crossbar
                type: string
              eventHistory:
                description: |-
                  eventHistory selects the topics whose events are stored. Clients that may subscribe to them can read them with
                  wamp.subscription.get_events. At most 64 entries.
                items:
                  description: |-
                    EventHistory stores the latest events of a topic or pattern for wamp.subscription.get_events. Every router keeps the
                    events in memory, so they are lost if all routers stop at once. The entries of a realm share 64 MiB evenly.
                  properties:
                    limit:
                      default: 1000
                      description: limit is the number of events to keep, from 1 to
                        100000.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be between 1 and 100000
                        rule: self >= 1 && self <= 100000
                    match:
                      default: exact
                      description: match specifies how uri is compared.
                      enum:
                      - exact
                      - prefix
                      - wildcard
                      type: string
                    uri:
                      description: uri or pattern of the topics.
                      maxLength: 255
                      type: string
                  required:
                  - uri
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .uri
                    message: 'with match: exact, must be a URI of dot-separated components,
                      without white space and ''#'', for example com.example.add'
                    rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                  - fieldPath: .uri
                    message: 'with match: prefix, must be the beginning of a URI,
                      for example com.example. (an empty uri matches every URI)'
                    rule: self.match != 'prefix' || self.uri.matches('^([^\\s.#]+[.])*[^\\s.#]*$')
                  - fieldPath: .uri
                    message: 'with match: wildcard, must be a URI in which an empty
                      component stands for any, for example com..add'
                    rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
              http:
                description: |-
                  http, if set (even to {}), serves /REALM/call, /REALM/publish and /REALM/events on the listener's port, with the
                  authentication and permissions of this realm.
                type: object
              ids:
                description: |-
                  ids selects whether sessions share registration and subscription ids. With Shared, all callees of a procedure get
                  the same id, and so do all subscribers of a topic. With PerSession, each session gets its own ids.
                  Autobahn|Python programs that reuse their session object after a reconnect need PerSession. Defaults to
                  PerSession with the dialect Crossbar, else to Shared. A change applies to new sessions.
                enum:
                - Shared
                - PerSession
                type: string
              principals:
                description: |-
                  principals lists the identities that may join, at most 512 with unique authids. Use an authenticator for more.
                  Removing a principal or changing its role ends its sessions. Replacing its secret does so after two minutes.
                items:
                  description: |-
                    Principal is an identity that may join the realm, with its role and credentials. The first method that the client
                    offers and the principal declares is used. A missing Secret or key disables only the credential that references
                    it.
                  properties:
                    attributes:
                      description: attributes are facts about the principal, such
                        as its tenant. A change ends the principal's sessions.
                      properties:
                        values:
                          additionalProperties:
                            type: string
                          description: |-
                            values maps the name of each attribute to its value. At most 16 entries. Their names and values may total 1024
                            characters.
                          maxProperties: 16
                          type: object
                          x-kubernetes-validations:
                          - message: each name must have 1 to 63 letters, digits and
                              '_', with a letter first, for example tenant
                            rule: self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))
                          - message: names and values must have at most 1024 characters
                              in all
                            rule: self.map(k, k.size() + self[k].size()).sum() <=
                              1024
                      type: object
                    authid:
                      description: authid is the name that clients send in HELLO.Details.authid.
                        At most 255 characters.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be an authid of 1 to 255 characters without
                          white space, for example alice or sensor-7@example.com
                        rule: self.matches('^[^\\s]+$')
                    certificate:
                      description: |-
                        certificate authenticates with a TLS client certificate (method "tls"). The listener's clientCA must verify it;
                        a self-signed certificate can be its own CA.
                      properties:
                        fingerprints:
                          description: fingerprints lists SHA-256 hashes of DER-encoded
                            certificates, in hex with optional colons. At most 16.
                          items:
                            maxLength: 95
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: each fingerprint must be 64 hex digits, for example
                              as openssl x509 -noout -fingerprint -sha256 prints it
                            rule: self.all(f, f.matches('^([0-9a-fA-F]{2}:?){31}[0-9a-fA-F]{2}$'))
                        names:
                          description: names lists subject alternative names (DNS
                            names, email addresses or URIs), compared exactly. At
                            most 16.
                          items:
                            maxLength: 255
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: must be a name, for example sensor-7.example.com
                            rule: self.all(s, s.size() > 0)
                        subjects:
                          description: |-
                            subjects lists distinguished names such as "CN=sensor-7,O=Example". Any trusted certificate with that subject
                            matches. Use the router's spelling, which can differ from OpenSSL's: its refusal and its log show it. At most 16.
                          items:
                            maxLength: 255
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: must be a subject, for example CN=sensor-7,O=Example
                            rule: self.all(s, s.size() > 0)
                      type: object
                      x-kubernetes-validations:
                      - message: must set at least one of fingerprints, subjects,
                          names
                        rule: has(self.fingerprints) && self.fingerprints.size() >
                          0 || has(self.subjects) && self.subjects.size() > 0 || has(self.names)
                          && self.names.size() > 0
                    cryptosign:
                      description: |-
                        cryptosign authenticates by signing a challenge with an Ed25519 key (WAMP advanced profile, "Cryptosign-based
                        Authentication").
                      properties:
                        publicKeys:
                          description: |-
                            publicKeys lists 1 to 16 Ed25519 public keys, each 32 bytes in hex. List both the old and the new key during a
                            rotation.
                          items:
                            maxLength: 64
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: must contain at least one public key, each of
                              64 hex digits
                            rule: self.size() > 0 && self.all(k, k.matches('^[0-9a-fA-F]{64}$'))
                      required:
                      - publicKeys
                      type: object
                    http:
                      description: |-
                        http holds secrets for webhooks and signed HTTP requests. They cannot open a session or an event stream. If http
                        is unset, the principal's wampcra secret is accepted for signed requests of the scheme Crossbar.
                      properties:
                        signatures:
                          description: |-
                            signatures lists 1 to 4 kinds of signed requests that the principal may send. To rotate a secret, list the same
                            kind of request twice, with the old and the new secret.
                          items:
                            description: |-
                              SignatureCredential is a secret that is valid for one kind of signed HTTP request. The role of the principal must
                              allow the request as well.
                            properties:
                              action:
                                description: action is the action that the requests
                                  may perform. Only call and publish are valid here.
                                enum:
                                - call
                                - register
                                - publish
                                - subscribe
                                - disclose
                                type: string
                              scheme:
                                description: scheme of the signature.
                                enum:
                                - Crossbar
                                - GitHub
                                - GitLab
                                - Stripe
                                - StandardWebhooks
                                type: string
                              secretRef:
                                description: secretRef names the secret.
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
                              uri:
                                description: |-
                                  uri is the only procedure or topic for which the secret is valid. It is optional with the scheme
                                  Crossbar, whose signature covers the URI.
                                maxLength: 255
                                pattern: ^[^\s.#]+([.][^\s.#]+)*$
                                type: string
                            required:
                            - action
                            - scheme
                            - secretRef
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .uri
                              message: 'uri is required unless scheme is Crossbar:
                                the signature of a webhook does not cover its URL'
                              rule: self.scheme == 'Crossbar' || has(self.uri)
                            - fieldPath: .action
                              message: action must be call or publish
                              rule: self.action == 'call' || self.action == 'publish'
                          maxItems: 4
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - signatures
                      type: object
                    role:
                      description: role is the role of the principal. Must be one
                        of spec.roles.
                      maxLength: 63
                      minLength: 1
                      type: string
                    scram:
                      description: |-
                        scram authenticates with a password that the router does not store (WAMP advanced profile, "Salted Challenge
                        Response Authentication").
                      properties:
                        iterations:
                          description: iterations is the iteration count of kdf. From
                            4096 to 10000000 for pbkdf2, from 1 to 100000 for argon2id13.
                          format: int32
                          type: integer
                        kdf:
                          default: argon2id13
                          description: kdf is the function that derived the keys from
                            the password.
                          enum:
                          - argon2id13
                          - pbkdf2
                          - argon2id-13
                          type: string
                        memory:
                          description: memory is the Argon2 memory cost in KiB. From
                            8 to 4194304; only with argon2id13.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: must be between 8 and 4194304 KiB
                            rule: self >= 8 && self <= 4194304
                        salt:
                          description: salt is the base64-encoded salt, 8 to 64 bytes.
                          maxLength: 88
                          type: string
                          x-kubernetes-validations:
                          - message: must be a salt of 8 to 64 bytes in base64, unique
                              to each principal
                            rule: self.matches('^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$')
                              && self.size() >= 12
                        serverKeyRef:
                          description: serverKeyRef references the ServerKey (RFC
                            5802, section 3), 32 bytes in base64 or hex.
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
                        storedKeyRef:
                          description: storedKeyRef references the StoredKey (RFC
                            5802, section 3), 32 bytes in base64 or hex.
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
                      required:
                      - iterations
                      - salt
                      - serverKeyRef
                      - storedKeyRef
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .memory
                        message: memory is required for argon2id13 and forbidden for
                          pbkdf2
                        rule: 'self.kdf == ''pbkdf2'' ? !has(self.memory) : has(self.memory)'
                      - fieldPath: .iterations
                        message: must be between 4096 and 10000000 for pbkdf2, or
                          between 1 and 100000 for argon2id13
                        rule: 'self.kdf == ''pbkdf2'' ? self.iterations >= 4096 &&
                          self.iterations <= 10000000 : self.iterations >= 1 && self.iterations
                          <= 100000'
                    serviceAccount:
                      description: |-
                        serviceAccount authenticates with a Kubernetes ServiceAccount token, sent as the ticket or in the Authorization
                        header of the WebSocket request. The token's only audience must be CLUSTER.NAMESPACE.svc of the WampCluster.
                      properties:
                        name:
                          description: name of the ServiceAccount.
                          maxLength: 253
                          minLength: 1
                          type: string
                        namespace:
                          description: namespace of the ServiceAccount. Defaults to
                            that of the WampRealm.
                          maxLength: 63
                          type: string
                      required:
                      - name
                      type: object
                    ticket:
                      description: |-
                        ticket authenticates with a secret sent in clear text (WAMP advanced profile, "Ticket-based Authentication").
                        Use it only over TLS.
                      properties:
                        secretRef:
                          description: secretRef references the ticket.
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
                      required:
                      - secretRef
                      type: object
                    wampcra:
                      description: |-
                        wampcra authenticates by signing a challenge with a shared secret (WAMP advanced profile, "Challenge Response
                        Authentication").
                      properties:
                        salted:
                          description: salted holds the key derivation parameters,
                            which are sent to clients in the challenge.
                          properties:
                            iterations:
                              description: iterations is the PBKDF2 iteration count.
                                From 100 to 10000000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 100 and 10000000
                                rule: self >= 100 && self <= 10000000
                            keyLength:
                              default: 32
                              description: keyLength is the length of the key in bytes,
                                before base64 encoding. From 16 to 64.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: must be between 16 and 64 bytes
                                rule: self >= 16 && self <= 64
                            salt:
                              description: salt is used verbatim, 1 to 255 characters.
                                For a new key, use 16 random bytes in base64.
                              maxLength: 255
                              type: string
                              x-kubernetes-validations:
                              - message: must be a salt of 1 to 255 characters, unique
                                  to each principal
                                rule: self.size() >= 1
                          required:
                          - iterations
                          - salt
                          type: object
                        secretRef:
                          description: |-
                            secretRef references the shared secret or, if salted is set, the key derived from it (PBKDF2 with SHA-256, in
                            base64).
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
                      required:
                      - secretRef
                      type: object
                  required:
                  - authid
                  - role
                  type: object
                  x-kubernetes-validations:
                  - message: must set at least one of ticket, wampcra, scram, cryptosign,
                      certificate, serviceAccount, http
                    rule: has(self.ticket) || has(self.wampcra) || has(self.scram)
                      || has(self.cryptosign) || has(self.certificate) || has(self.serviceAccount)
                      || has(self.http)
                maxItems: 512
                type: array
                x-kubernetes-list-map-keys:
                - authid
                x-kubernetes-list-type: map
              procedureNamespaces:
                description: |-
                  procedureNamespaces lists the namespaces whose WampProcedures and WampServices may declare procedures in this
                  realm. The WampRealm's own namespace is always allowed, and by default no other one. "*" matches
                  every namespace that the WampCluster allows.
                items:
                  maxLength: 63
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: must contain at least one name of a namespace, or '*' for
                    all
                  rule: self.size() > 0 && self.all(n, n.matches('^([*]|[-a-z0-9]+)$'))
              realm:
                description: realm is the URI that clients send in HELLO. At most
                  255 characters.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: must be a URI of dot-separated components, without white
                    space and '#', for example realm1 or com.example.realm
                  rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                - message: must not begin with 'wamp.', which is reserved; use another
                    realm, for example realm1
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'field is immutable: delete and recreate the WampRealm'
                  rule: self == oldSelf
              roles:
                description: roles lists the roles and their permissions.
                items:
                  description: |-
                    Role is a named set of permissions. A request that no permission of the role allows is
                    refused with wamp.error.not_authorized.
                  properties:
                    authorizer:
                      description: authorizer is asked about URIs that no permission
                        of this role matches.
                      properties:
                        procedure:
                          description: procedure is the URI to call. Publishing to
                            PROCEDURE.clear clears the cached answers on all routers.
                          maxLength: 249
                          type: string
                          x-kubernetes-validations:
                          - message: must be a URI of dot-separated components, without
                              white space and '#', for example com.example.authorize
                            rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                        realm:
                          description: |-
                            realm is the realm of the same cluster in which the procedure is registered. Defaults to this realm. Any client
                            that can register the procedure there controls this role's permissions.
                          maxLength: 255
                          type: string
                          x-kubernetes-validations:
                          - message: must be a URI of dot-separated components, without
                              white space and '#', for example realm1 or com.example.realm
                            rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                      required:
                      - procedure
                      type: object
                    name:
                      description: name of the role, as clients see it in WELCOME.Details.authrole.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: must be a role name of letters, digits, '-', '_'
                          and '.', with a letter or digit first and last, for example
                          frontend
                        rule: self.matches('^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$')
                    permissions:
                      description: permissions lists the permissions of the role.
                        A role without any can only join.
                      items:
                        description: Permission allows a role actions on matching
                          URIs.
                        properties:
                          allow:
                            description: |-
                              allow lists the allowed actions. An empty list denies all, which lets a specific permission override a broader
                              one.
                            items:
                              description: |-
                                Action is an operation that a permission allows. disclose allows the options disclose_me of CALL and PUBLISH, and
                                disclose_caller of REGISTER.
                              enum:
                              - call
                              - register
                              - publish
                              - subscribe
                              - disclose
                              type: string
                            maxItems: 5
                            type: array
                            x-kubernetes-list-type: atomic
                            x-kubernetes-validations:
                            - message: must not contain duplicates
                              rule: self.all(a, self.exists_one(b, a == b))
                          disclose:
                            description: |-
                              disclose controls when callers and publishers are identified to callees and subscribers. Always identifies them
                              in every call and event that this permission allows, even if they ask not to be. With Asked, the default, they
                              are identified only if a client sets disclose_me or disclose_caller, and its role allows the action disclose.
                            enum:
                            - Asked
                            - Always
                            type: string
                          match:
                            default: exact
                            description: match specifies how uri is compared.
                            enum:
                            - exact
                            - prefix
                            - wildcard
                            type: string
                          uri:
                            description: |-
                              uri or pattern. With match: prefix it is compared character by character, so that
                              "com.example" also matches com.examples.add and "com.example." does not; "" matches
                              everything. The component {authid} stands for the client's authenticated authid, and {attribute:NAME}
                              for the value of one of its attributes. A role can use one attribute.
                            maxLength: 255
                            type: string
                        required:
                        - allow
                        - uri
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .disclose
                          message: 'disclose: Always requires call or publish in allow'
                          rule: '!has(self.disclose) || self.disclose != ''Always''
                            || self.allow.exists(a, a == ''call'' || a == ''publish'')'
                        - fieldPath: .uri
                          message: 'with match: exact, must be a URI of dot-separated
                            components, without white space and ''#'', for example
                            com.example.add'
                          rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                        - fieldPath: .uri
                          message: 'with match: prefix, must be the beginning of a
                            URI, for example com.example. (an empty uri matches every
                            URI)'
                          rule: self.match != 'prefix' || self.uri.matches('^([^\\s.#]+[.])*[^\\s.#]*$')
                        - fieldPath: .uri
                          message: 'with match: wildcard, must be a URI in which an
                            empty component stands for any, for example com..add'
                          rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
                      maxItems: 128
                      type: array
                      x-kubernetes-list-type: atomic
                    trustLevel:
                      description: |-
                        trustLevel is an application-defined number from 0 to 1000000, sent as Details.trustlevel with the role's calls
                        and events. If unset, none is sent.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be between 0 and 1000000
                        rule: self >= 0 && self <= 1000000
                  required:
                  - name
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: role names must be unique
                  rule: self.all(r, self.exists_one(s, s.name == r.name))
              sessionMoves:
                description: |-
                  sessionMoves selects whether a busy client of wamp-service or the Go client continues at another router while
                  its router stops. Its open calls then finish after wamp.session.on_leave. Set Disabled if the application needs
                  a session to exist until its calls are answered. Defaults to Enabled.
                enum:
                - Enabled
                - Disabled
                type: string
              tokens:
                description: tokens admits clients with JSON Web Tokens of these issuers,
                  such as Keycloak or Microsoft Entra ID.
                items:
                  description: |-
                    TokenIssuer admits clients that present a JSON Web Token of an issuer, either as a ticket or in the
                    Authorization header or a cookie of the WebSocket request. Routers verify tokens with the public keys of the
                    issuer, which the operator reads every minute and after a token with an unknown key. Log-ins keep working while
                    the issuer or the operator is down.
                  properties:
                    attributes:
                      description: |-
                        attributes selects facts about the client, such as its tenant, from the token. A change ends the sessions whose
                        attributes it alters.
                      properties:
                        claims:
                          additionalProperties:
                            type: string
                          description: |-
                            claims maps the name of each attribute to a claim. Use dots for a nested claim, and choose claims that users cannot
                            change. If a claim is missing, the attribute is omitted. A claim that is not a string is passed as JSON text. At
                            most 16 entries. A client is refused if the names and values of its attributes total more than 1024 characters.
                          maxProperties: 16
                          type: object
                          x-kubernetes-validations:
                          - message: each name must have 1 to 63 letters, digits and
                              '_', with a letter first, for example tenant
                            rule: self.all(k, k.matches('^[A-Za-z][A-Za-z0-9_]{0,62}$'))
                          - message: each value must be a path of 1 to 255 characters,
                              for example org.id
                            rule: self.all(k, self[k].size() >= 1 && self[k].size()
                              <= 255)
                      type: object
                    audience:
                      description: |-
                        audience is the required value of the aud claim. Use a dedicated audience, so that these tokens are not valid
                        for other services.
                      maxLength: 255
                      minLength: 1
                      type: string
                    audienceClaim:
                      description: |-
                        audienceClaim is the claim that holds the audience in tokens without aud, such as client_id in Amazon Cognito
                        access tokens.
                      maxLength: 255
                      minLength: 1
                      type: string
                    authidClaim:
                      description: |-
                        authidClaim is the claim whose value becomes the authid of the client. Defaults to sub. Choose one that users
                        cannot change. With email or phone_number, a token that marks the value as not verified is refused.
                      maxLength: 255
                      minLength: 1
                      type: string
                    authidPrefix:
                      description: |-
                        authidPrefix is put before the value of authidClaim, for example "staff:". Each further issuer needs its own, unless
                        the annotation wamp-operator.io/same-users lists both. At most 63 characters, without white space, '.' and '#'.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'must be text without white space, ''.'' and ''#'',
                          for example staff:'
                        rule: self.matches('^[^\\s.#]*$')
                    certificateAuthority:
                      description: |-
                        certificateAuthority holds PEM-encoded CA certificates that the operator trusts when it fetches the keys, in
                        addition to the system roots.
                      maxLength: 65536
                      type: string
                    cookie:
                      description: |-
                        cookie is the name of a cookie that may carry the token, for browsers. It is accepted only from pages of the
                        router's own origin, and from those that the listener's allowedOrigins lists.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be the name of a cookie, for example session
                        rule: self.matches('^[A-Za-z0-9_.-]+$')
                    discoveryURL:
                      description: discoveryURL is the full URL of the discovery document,
                        if it is not below issuer, as with Azure AD B2C.
                      maxLength: 1024
                      type: string
                      x-kubernetes-validations:
                      - message: must be an https URL, for example https://login.example.com/.well-known/openid-configuration
                        rule: self.matches('^https://[^\\s?#@/]+/[^\\s#]*$')
                    issuer:
                      description: |-
                        issuer is the required value of the iss claim, an https URL. Its OpenID Connect discovery document
                        (/.well-known/openid-configuration) must name it too. With keysRef, it can be an http URL.
                      maxLength: 512
                      type: string
                      x-kubernetes-validations:
                      - message: must be an https URL, exactly as its tokens have
                          it in iss, for example https://login.example.com/realms/shop
                        rule: self.matches('^https?://[^\\s?#@/]+(/[^\\s?#]*)?$')
                    keysRef:
                      description: |-
                        keysRef references a Secret key that holds the issuer's public keys as a JSON Web Key Set. If set, the operator
                        does not contact the issuer. Required for routers outside Kubernetes.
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
                    role:
                      description: role is the role of clients whose token names no
                        role of this realm. If unset, they are refused.
                      maxLength: 63
                      minLength: 1
                      type: string
                    roleClaim:
                      description: |-
                        roleClaim is the claim with the client's roles: a list or a string. The scopes in scope and scp are separated by
                        spaces. If the claim lists several roles, the client gets the role that it asks for in HELLO.Details.authrole, or
                        else the one that comes first in spec.roles. Use dots for a nested claim, for example realm_access.roles.
                      maxLength: 255
                      minLength: 1
                      type: string
                  required:
                  - audience
                  - issuer
                  type: object
                  x-kubernetes-validations:
                  - message: must set at least one of role, roleClaim
                    rule: has(self.role) || has(self.roleClaim)
                  - fieldPath: .issuer
                    message: must be an https URL unless keysRef is set
                    rule: has(self.keysRef) || !self.issuer.startsWith('http://')
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              webhooks:
                description: webhooks lists the URLs that events are sent to. At most
                  64.
                items:
                  description: |-
                    Webhook sends the events of a topic to a URL. The publisher's router keeps each event in memory and
                    repeats the request until it succeeds.
                  properties:
                    concurrency:
                      default: 1
                      description: |-
                        concurrency is the maximum number of concurrent requests per router. With 1, the events of a publisher arrive in
                        order. From 1 to 64.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be between 1 and 64
                        rule: self >= 1 && self <= 64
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
                    match:
                      default: exact
                      description: match specifies how uri is compared.
                      enum:
                      - exact
                      - prefix
                      - wildcard
                      type: string
                    maxAge:
                      default: 1h
                      description: maxAge is how long after its publication an event
                        is still sent. A duration from 1ms to 24h.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: must be a duration between 1ms and 24h, for example
                          30s
                        rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') &&
                          duration(self) >= duration('1ms') && duration(self) <= duration('24h')
                    method:
                      default: POST
                      description: method is the HTTP method.
                      enum:
                      - POST
                      - PUT
                      - PATCH
                      type: string
                    name:
                      description: name of the webhook in metrics and logs. Queued
                        events survive changes of all other fields.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: must be a name of lower-case letters, digits and
                          '-', for example orders
                        rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                    queueLength:
                      default: 10000
                      description: |-
                        queueLength is the maximum number of undelivered events per router. Further events are dropped. From 1 to
                        1000000.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: must be between 1 and 1000000
                        rule: self >= 1 && self <= 1000000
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
                      description: timeout is the maximum duration of one attempt,
                        including the response body. A duration from 1ms to 24h.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: must be a duration between 1ms and 24h, for example
                          30s
                        rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') &&
                          duration(self) >= duration('1ms') && duration(self) <= duration('24h')
                    uri:
                      description: uri or pattern of the topics.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: 'must not be a meta topic: meta events are not sent
                          to webhooks'
                        rule: self != 'wamp' && !self.startsWith('wamp.')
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
                      description: urlSecretRef references a Secret key that holds
                        the URL. Use it for URLs that contain a token.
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
                  required:
                  - name
                  - uri
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .uri
                    message: 'with match: exact, must be a URI of dot-separated components,
                      without white space and ''#'', for example com.example.add'
                    rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                  - fieldPath: .uri
                    message: 'with match: prefix, must be the beginning of a URI,
                      for example com.example. (an empty uri matches every URI)'
                    rule: self.match != 'prefix' || self.uri.matches('^([^\\s.#]+[.])*[^\\s.#]*$')
                  - fieldPath: .uri
                    message: 'with match: wildcard, must be a URI in which an empty
                      component stands for any, for example com..add'
                    rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
                  - message: exactly one of url and urlSecretRef must be set
                    rule: has(self.url) != has(self.urlSecretRef)
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            required:
            - clusterRef
            - realm
            type: object
            x-kubernetes-validations:
            - fieldPath: .anonymous.role
              message: anonymous.role must be listed in roles
              rule: '!has(self.anonymous) || (has(self.roles) && self.roles.exists(r,
                r.name == self.anonymous.role))'
            - fieldPath: .principals
              message: the role of each principal must be listed in roles
              rule: '!has(self.principals) || self.principals.all(p, has(self.roles)
                && self.roles.exists(r, r.name == p.role))'
            - fieldPath: .tokens
              message: the role of each entry of tokens must be listed in roles
              rule: '!has(self.tokens) || self.tokens.all(t, !has(t.role) || (has(self.roles)
                && self.roles.exists(r, r.name == t.role)))'
            - fieldPath: .tokens
              message: each combination of issuer and audience must be unique
              rule: '!has(self.tokens) || self.tokens.all(t, self.tokens.exists_one(u,
                u.issuer == t.issuer && u.audience == t.audience))'
            - fieldPath: .authenticators
              message: each method must be listed in at most one authenticator
              rule: '!has(self.authenticators) || self.authenticators.all(a, a.methods.all(m,
                self.authenticators.exists_one(b, m in b.methods)))'
            - fieldPath: .anonymous
              message: anonymous and an authenticator for the method anonymous are
                mutually exclusive
              rule: '!has(self.anonymous) || !has(self.authenticators) || !self.authenticators.exists(a,
                ''anonymous'' in a.methods)'
          status:
            default:
              observedGeneration: -1
            description: status is the most recently observed state of the WampRealm.
            properties:
              conditions:
                description: conditions are Accepted, ResolvedRefs, Programmed, Stalled
                  and Ready.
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
              observedGeneration:
                description: observedGeneration is the generation that this status
                  is based on.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.realm
    served: true
    storage: true
    subresources:
      status: {}
