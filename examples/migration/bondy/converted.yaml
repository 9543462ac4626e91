apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: com.shop}
spec:
  clusterRef: {name: shop}
  realm: com.shop
  anonymous: {role: anonymous}
  principals:
  - authid: linda
    role: staff
    wampcra:
      secretRef: {name: shop-people, key: linda}
      salted: {salt: 9FoDUxYvr5vOm14suti0HQ==, iterations: 10000, keyLength: 32}
  - authid: stock
    role: backend
    ticket: {secretRef: {name: shop-people, key: stock}}
    wampcra:
      secretRef: {name: shop-people, key: stock-wampcra}
      salted: {salt: mCSV3nG0Em0gp75aW9grnw==, iterations: 10000, keyLength: 32}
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
  linda: m46rtKq1o+BWfNsEMFPRpkq8DLAHXXw00O345K+Jrks=
  stock: another-long-one
  stock-wampcra: P/awW/yiEHN8KsulJpb10E/wSbp71URqDCrDHwkpMPc=
