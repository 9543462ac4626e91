# The fields of the WAMP resources that name other objects. Copy this file beside your kustomization.yaml, and list it under
# configurations. namePrefix, nameSuffix and the generators then update these fields too.
nameReference:
- kind: WampCluster
  fieldSpecs:
  - {kind: WampRealm, path: spec/clusterRef/name}
  - {kind: WampProcedure, path: spec/clusterRef/name}
  - {kind: WampService, path: spec/clusterRef/name}
- kind: Secret
  fieldSpecs:
  - {kind: WampCluster, path: spec/imagePullSecrets/name}
  - {kind: WampCluster, path: spec/listener/tls/secretName}
  - {kind: WampCluster, path: spec/listener/tls/clientCA/secretName}
  - {kind: WampCluster, path: spec/pod/env/valueFrom/secretKeyRef/name}
  - {kind: WampRealm, path: spec/principals/ticket/secretRef/name}
  - {kind: WampRealm, path: spec/principals/wampcra/secretRef/name}
  - {kind: WampRealm, path: spec/principals/scram/serverKeyRef/name}
  - {kind: WampRealm, path: spec/principals/scram/storedKeyRef/name}
  - {kind: WampRealm, path: spec/principals/http/signatures/secretRef/name}
  - {kind: WampRealm, path: spec/tokens/keysRef/name}
  - {kind: WampRealm, path: spec/webhooks/headers/secretRef/name}
  - {kind: WampRealm, path: spec/webhooks/signingSecretRef/name}
  - {kind: WampRealm, path: spec/webhooks/urlSecretRef/name}
  - {kind: WampProcedure, path: spec/http/headers/secretRef/name}
  - {kind: WampProcedure, path: spec/http/signingSecretRef/name}
  - {kind: WampProcedure, path: spec/http/urlSecretRef/name}
- kind: ConfigMap
  fieldSpecs:
  - {kind: WampCluster, path: spec/listener/tls/clientCA/configMapName}
  - {kind: WampCluster, path: spec/pod/env/valueFrom/configMapKeyRef/name}
- kind: ServiceAccount
  fieldSpecs:
  - {kind: WampRealm, path: spec/principals/serviceAccount/name}
- kind: Issuer
  fieldSpecs:
  - {kind: WampCluster, path: spec/listener/tls/certificate/issuerRef/name}
