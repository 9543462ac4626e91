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
            description: |-
              WampRealmSpec declares who may join a realm and what they may do there. Nobody gets in where
              nothing is declared.
            properties:
              anonymous:
                description: anonymous, when there, lets clients in that do not say
                  who they are.
                properties:
                  role:
                    description: role that such clients get.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - role
                type: object
              authenticators:
                description: authenticators are procedures that are asked about clients
                  whom principals does not name.
                items:
                  description: |-
                    Authenticator is a procedure that knows who may join. It is called with the realm, the authid
                    and a dictionary of details (authmethod, authextra, session, transport, and with ticket the
                    ticket), and answers with the name of a role, or with a dictionary: role, and as it likes
                    authid and extra (WELCOME.Details.authextra); for wampcra also secret, or the derived key with
                    salt, iterations and keylen. With ticket and cryptosign it decides on details.ticket and
                    details.authextra.pubkey; that the client has the key is checked by the router. An error is a
                    no. It is asked for whom principals does not name, and has 5 seconds.
                  properties:
                    methods:
                      description: methods that it is asked for.
                      items:
                        description: AuthMethod is how a client proves who it is,
                          as it stands in HELLO.Details.authmethods.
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
                      - message: list at least one of anonymous, ticket, wampcra,
                          cryptosign
                        rule: self.size() > 0
                    procedure:
                      description: procedure to call.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: write a URI of components with one dot between them,
                          without white space and '#', for example com.example.authenticate
                        rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                    realm:
                      description: |-
                        realm in which the procedure is registered, this one or another of the same cluster;
                        this one when absent. Whoever registers it there decides who gets in here.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: write a URI of components with one dot between them,
                          without white space and '#', for example realm1 or com.example.realm
                        rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                    wampcra:
                      description: |-
                        wampcra says how the procedure derives the keys that it answers with, when they are salted:
                        whom it does not know is challenged in the same way, and so cannot be told from whom it
                        knows. Its salts should be 16 bytes in base64. Without it nobody is salted whom the
                        procedure does not know.
                      properties:
                        iterations:
                          description: iterations of PBKDF2, the same for everybody.
                            From 100 to 10000000.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: write a number of iterations from 100 to 10000000
                            rule: self >= 100 && self <= 10000000
                        keyLength:
                          default: 32
                          description: keyLength is how long a key is before it is
                            written in base64, in bytes. From 16 to 64.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: write a key length from 16 to 64 bytes
                            rule: self >= 16 && self <= 64
                      required:
                      - iterations
                      type: object
                  required:
                  - methods
                  - procedure
                  type: object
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
                - message: 'clusterRef cannot be changed: delete this WampRealm and
                    create it anew with the other cluster'
                  rule: self == oldSelf
              eventHistory:
                description: |-
                  eventHistory says which events are remembered. Clients that may subscribe to them get them
                  from wamp.subscription.get_events. At most 64 entries.
                items:
                  description: |-
                    EventHistory lets the routers remember the last events of a topic, or of all topics that match a
                    pattern, for wamp.subscription.get_events. Every replica remembers them, in memory: they are
                    there as long as one replica is, and 64 MiB a realm at most, shared evenly by the entries.
                  properties:
                    limit:
                      default: 1000
                      description: limit is how many events are remembered, the newest.
                        From 1 to 100000.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: write a number of events from 1 to 100000
                        rule: self >= 1 && self <= 100000
                    match:
                      default: exact
                      description: match says how uri is compared.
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
                  - message: 'with match: exact write a URI of components with one
                      dot between them, without white space and ''#'', for example
                      com.example.add'
                    rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                  - message: 'with match: prefix write the beginning of a URI, for
                      example com.example. (an empty uri matches every URI)'
                    rule: self.match != 'prefix' || self.uri.matches('^([^\\s.#]+[.])*[^\\s.#]*$')
                  - message: 'with match: wildcard write a URI in which an empty component
                      stands for any, for example com..add'
                    rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
              principals:
                description: |-
                  principals are those who may join with a name and a proof of it. At most 512, each authid
                  once; more than that is for an authenticator. A change holds for the sessions that begin
                  after it; the sessions of a principal that is removed, or gets another role, are told to
                  leave.
                items:
                  description: |-
                    Principal is somebody who may join the realm: a name, a role, and the ways to prove the name. A
                    client may offer several methods; the first in its order that is declared here is used. A
                    principal whose Secret, or whose key in it, is not there cannot log in that way; all others
                    can.
                  properties:
                    authid:
                      description: authid is the name, as clients write it in HELLO.Details.authid.
                        At most 255 characters.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: write an authid of 1 to 255 characters without white
                          space, for example alice or sensor-7@example.com
                        rule: self.matches('^[^\\s]+$')
                    certificate:
                      description: |-
                        certificate: the client has shown a certificate when the TLS connection began. The
                        method is named "tls" in HELLO.Details.authmethods. The routers have to know the
                        authorities of client certificates; a certificate that signed itself can be one.
                      properties:
                        fingerprints:
                          description: |-
                            fingerprints are SHA-256 over the certificate in DER, in hex, with or without colons: this
                            certificate and no other. At most 16.
                          items:
                            maxLength: 95
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: write each fingerprint as 64 hex digits, for
                              example as openssl x509 -noout -fingerprint -sha256
                              prints it
                            rule: self.all(f, f.matches('^([0-9a-fA-F]{2}:?){31}[0-9a-fA-F]{2}$'))
                        names:
                          description: |-
                            names are subject alternative names: a DNS name, an e-mail address or a URI, compared
                            as they stand. At most 16.
                          items:
                            maxLength: 255
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: write a name, for example sensor-7.example.com
                            rule: self.all(s, s.size() > 0)
                        subjects:
                          description: |-
                            subjects are distinguished names as RFC 2253 writes them, for example
                            "CN=sensor-7,O=Example": whatever certificate an authority gives to that subject. At most
                            16.
                          items:
                            maxLength: 255
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: write a subject, for example CN=sensor-7,O=Example
                            rule: self.all(s, s.size() > 0)
                      type: object
                      x-kubernetes-validations:
                      - message: 'say which certificates: add at least one of fingerprints,
                          subjects, names'
                        rule: has(self.fingerprints) && self.fingerprints.size() >
                          0 || has(self.subjects) && self.subjects.size() > 0 || has(self.names)
                          && self.names.size() > 0
                    cryptosign:
                      description: |-
                        cryptosign: the client signs a challenge with an Ed25519 key (WAMP advanced profile,
                        "Cryptosign-based Authentication").
                      properties:
                        publicKeys:
                          description: |-
                            publicKeys are Ed25519 public keys, 32 bytes in hex. From 1 to 16: write the next one
                            beside the last one while clients change over.
                          items:
                            maxLength: 64
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: write at least one public key, each of 64 hex
                              digits
                            rule: self.size() > 0 && self.all(k, k.matches('^[0-9a-fA-F]{64}$'))
                      required:
                      - publicKeys
                      type: object
                    role:
                      description: role that the principal gets; one of the realm's
                        roles.
                      maxLength: 63
                      minLength: 1
                      type: string
                    scram:
                      description: |-
                        scram: the client proves that it knows a password that the router does not have (WAMP
                        advanced profile, "Salted Challenge Response Authentication").
                      properties:
                        iterations:
                          description: iterations of kdf. From 4096 to 10000000 for
                            pbkdf2, from 1 to 100000 for argon2id13.
                          format: int32
                          type: integer
                        kdf:
                          default: argon2id13
                          description: kdf derived the keys from the password.
                          enum:
                          - argon2id13
                          - pbkdf2
                          - argon2id-13
                          type: string
                        memory:
                          description: memory that argon2id13 takes, in KiB. From
                            8 to 4194304; only with argon2id13.
                          format: int32
                          type: integer
                          x-kubernetes-validations:
                          - message: write an amount of memory from 8 to 4194304 KiB
                            rule: self >= 8 && self <= 4194304
                        salt:
                          description: salt, in base64. From 8 to 64 bytes.
                          maxLength: 88
                          type: string
                          x-kubernetes-validations:
                          - message: write a salt of 8 to 64 bytes in base64, another
                              one for each principal
                            rule: self.matches('^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$')
                              && self.size() >= 12
                        serverKeyRef:
                          description: serverKeyRef is where the ServerKey is (RFC
                            5802, section 3), 32 bytes in base64 or hex.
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
                        storedKeyRef:
                          description: storedKeyRef is where the StoredKey is (RFC
                            5802, section 3), 32 bytes in base64 or hex.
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
                      required:
                      - iterations
                      - salt
                      - serverKeyRef
                      - storedKeyRef
                      type: object
                      x-kubernetes-validations:
                      - message: memory goes with argon2id13, and with pbkdf2 there
                          is none
                        rule: 'self.kdf == ''pbkdf2'' ? !has(self.memory) : has(self.memory)'
                      - message: write a number of iterations from 4096 to 10000000
                          for pbkdf2, from 1 to 100000 for argon2id13
                        rule: 'self.kdf == ''pbkdf2'' ? self.iterations >= 4096 &&
                          self.iterations <= 10000000 : self.iterations >= 1 && self.iterations
                          <= 100000'
                    ticket:
                      description: |-
                        ticket: the client sends a secret as it is (WAMP advanced profile, "Ticket-based
                        Authentication"). Only for encrypted connections.
                      properties:
                        secretRef:
                          description: secretRef is where the ticket is.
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
                      required:
                      - secretRef
                      type: object
                    wampcra:
                      description: |-
                        wampcra: the client signs a challenge with a shared secret (WAMP advanced profile,
                        "Challenge Response Authentication").
                      properties:
                        salted:
                          description: salted says how the key was derived; clients
                            are told, and derive it again.
                          properties:
                            iterations:
                              description: iterations of PBKDF2. From 100 to 10000000.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a number of iterations from 100 to
                                  10000000
                                rule: self >= 100 && self <= 10000000
                            keyLength:
                              default: 32
                              description: |-
                                keyLength is how long the key is before it is written in base64, in bytes. From 16 to
                                64.
                              format: int32
                              type: integer
                              x-kubernetes-validations:
                              - message: write a key length from 16 to 64 bytes
                                rule: self >= 16 && self <= 64
                            salt:
                              description: salt, as it stands; for keys that are made
                                anew 16 random bytes in base64. From 1 to 255 characters.
                              maxLength: 255
                              type: string
                              x-kubernetes-validations:
                              - message: write a salt of 1 to 255 characters, another
                                  one for each principal
                                rule: self.size() >= 1
                          required:
                          - iterations
                          - salt
                          type: object
                        secretRef:
                          description: |-
                            secretRef is where the secret is: as the client has it, or, with salted, the key that
                            was derived from it (PBKDF2 with SHA-256, in base64).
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
                      required:
                      - secretRef
                      type: object
                  required:
                  - authid
                  - role
                  type: object
                  x-kubernetes-validations:
                  - message: 'say how the principal proves its name: add at least
                      one of ticket, wampcra, scram, cryptosign, certificate'
                    rule: has(self.ticket) || has(self.wampcra) || has(self.scram)
                      || has(self.cryptosign) || has(self.certificate)
                maxItems: 512
                type: array
                x-kubernetes-list-map-keys:
                - authid
                x-kubernetes-list-type: map
              realm:
                description: realm is the URI that clients write in HELLO. At most
                  255 characters.
                maxLength: 255
                type: string
                x-kubernetes-validations:
                - message: write a URI of components with one dot between them, without
                    white space and '#', for example realm1 or com.example.realm
                  rule: self.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                - message: 'URIs that begin with ''wamp.'' belong to the protocol:
                    choose another realm, for example realm1'
                  rule: self != 'wamp' && !self.startsWith('wamp.')
                - message: 'realm cannot be changed: delete this WampRealm and create
                    it anew with the other realm'
                  rule: self == oldSelf
              roles:
                description: roles and what they may do.
                items:
                  description: |-
                    Role is a named set of permissions. A request that no permission of the role allows is
                    refused with wamp.error.not_authorized.
                  properties:
                    name:
                      description: name of the role, as clients see it in WELCOME.Details.authrole.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: write a role name of letters, digits, '-', '_' and
                          '.', with a letter or digit first and last, for example
                          frontend
                        rule: self.matches('^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$')
                    permissions:
                      description: permissions of the role; a role without any may
                        join and do nothing.
                      items:
                        description: Permission lets a role do something with the
                          URIs that match.
                        properties:
                          allow:
                            description: |-
                              allow lists what the role may do. The empty list is nothing: a narrow permission takes away
                              with it what a wide one gives.
                            items:
                              description: |-
                                Action is what a client may ask a router for. disclose is to name itself to others (disclose_me
                                of CALL and PUBLISH), and to be told who calls it (disclose_caller of REGISTER).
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
                            - message: list each action once
                              rule: self.all(a, self.exists_one(b, a == b))
                          disclose:
                            description: |-
                              disclose says when callees are told who calls, and subscribers who publishes. Always: with each
                              call and each publication that this permission allows, also of clients that do not ask for it or
                              ask not to be named. Asked, as when absent: when a client asks (disclose_me) that may disclose,
                              or a callee that may (disclose_caller).
                            enum:
                            - Asked
                            - Always
                            type: string
                          match:
                            default: exact
                            description: match says how uri is compared.
                            enum:
                            - exact
                            - prefix
                            - wildcard
                            type: string
                          uri:
                            description: |-
                              uri or pattern. With match: prefix it is compared character by character, so that
                              "com.example" also matches com.examples.add and "com.example." does not; "" matches
                              everything.
                            maxLength: 255
                            type: string
                        required:
                        - allow
                        - uri
                        type: object
                        x-kubernetes-validations:
                        - message: 'disclose: Always is about calls and publications:
                            add call or publish to allow, or leave disclose out'
                          rule: '!has(self.disclose) || self.disclose != ''Always''
                            || self.allow.exists(a, a == ''call'' || a == ''publish'')'
                        - message: 'with match: exact write a URI of components with
                            one dot between them, without white space and ''#'', for
                            example com.example.add'
                          rule: self.match != 'exact' || self.uri.matches('^[^\\s.#]+([.][^\\s.#]+)*$')
                        - message: 'with match: prefix write the beginning of a URI,
                            for example com.example. (an empty uri matches every URI)'
                          rule: self.match != 'prefix' || self.uri.matches('^([^\\s.#]+[.])*[^\\s.#]*$')
                        - message: 'with match: wildcard write a URI in which an empty
                            component stands for any, for example com..add'
                          rule: self.match != 'wildcard' || self.uri.matches('^[^\\s#]+$')
                      maxItems: 128
                      type: array
                      x-kubernetes-list-type: atomic
                    trustLevel:
                      description: |-
                        trustLevel is told to those whom the role's sessions call and publish to, in
                        INVOCATION.Details.trustlevel and EVENT.Details.trustlevel; what it means is up to the
                        application. From 0 to 1000000; nothing is told when absent.
                      format: int32
                      type: integer
                      x-kubernetes-validations:
                      - message: write a trust level from 0 to 1000000
                        rule: self >= 0 && self <= 1000000
                  required:
                  - name
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: 'two roles have the same name: give each role a name of
                    its own and put all its permissions into one list'
                  rule: self.all(r, self.exists_one(s, s.name == r.name))
            required:
            - clusterRef
            - realm
            type: object
            x-kubernetes-validations:
            - message: 'anonymous.role names no role of this realm: add that role
                to roles, or write the name of one that is there'
              rule: '!has(self.anonymous) || (has(self.roles) && self.roles.exists(r,
                r.name == self.anonymous.role))'
            - message: 'a principal has a role that this realm does not have: add
                that role to roles, or write the name of one that is there'
              rule: '!has(self.principals) || self.principals.all(p, has(self.roles)
                && self.roles.exists(r, r.name == p.role))'
            - message: 'two authenticators have the same method: list each method
                once'
              rule: '!has(self.authenticators) || self.authenticators.all(a, a.methods.all(m,
                self.authenticators.exists_one(b, m in b.methods)))'
            - message: 'anonymous is declared, so no authenticator is asked about
                it: remove one of the two'
              rule: '!has(self.anonymous) || !has(self.authenticators) || !self.authenticators.exists(a,
                ''anonymous'' in a.methods)'
          status:
            default:
              observedGeneration: -1
            description: WampRealmStatus says whether the routers serve the realm.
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
                  speaks of.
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
