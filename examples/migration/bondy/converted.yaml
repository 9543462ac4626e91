apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: com.shop}
spec:
  clusterRef: {name: shop}
  realm: com.shop
  anonymous: {role: anonymous}
  # Without counterpart: cidr of sources. Use networkPolicy of the WampCluster.
  principals:
  - authid: linda
    role: staff
    wampcra:
      secretRef: {name: shop-people, key: linda}
      salted: {salt: KgfP8z+A8L2gaWqCDw+VMA==, iterations: 10000, keyLength: 32}
  - authid: stock
    role: backend
    ticket: {secretRef: {name: shop-people, key: stock}}
    wampcra:
      secretRef: {name: shop-people, key: stock-wampcra}
      salted: {salt: hHkShDUv4JENeQyX3d3Fqw==, iterations: 10000, keyLength: 32}
  - authid: till-7
    role: tills
    cryptosign: {publicKeys: [545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122]}
  roles:
  - name: anonymous
    permissions:
    - {uri: com.shop.catalogue., match: prefix, allow: [call, subscribe], disclose: Always}
  - name: staff
    permissions:
    - {uri: com.shop.catalogue., match: prefix, allow: [call, subscribe], disclose: Always}
    - {uri: com.shop.order., match: prefix, allow: [call], disclose: Always}
  - name: backend
    permissions:
    - {uri: com.shop.catalogue., match: prefix, allow: [call, register, publish, subscribe, disclose], disclose: Always}
    - {uri: com.shop.order., match: prefix, allow: [call, register, publish, disclose], disclose: Always}
    - {uri: com.shop., match: prefix, allow: [register, publish, disclose], disclose: Always}
  - name: tills
    permissions:
    - {uri: com.shop.catalogue., match: prefix, allow: [call, subscribe], disclose: Always}
    - {uri: com.shop.till., match: prefix, allow: [call, publish], disclose: Always}
---
apiVersion: v1
kind: Secret
metadata: {name: shop-people}
stringData:
  linda: b2OyDQ4Wjo6nkuWqp0T4vjpGWlDe0MLr4UlsXXV1sBc=
  stock: another-long-one
  stock-wampcra: d3woMZXH47U/PCMDM1T72uFeNU8GbePQru/aKWhtXnQ=
