// Package keda serves KEDA's external push scaler, so that a ScaledObject can scale callees by the
// calls of their procedure or service. docs/scaling.md describes it for users.
//
// Only the leading operator pod serves the scaler, because only it has the routers' state. It writes its own address to the
// EndpointSlice of the scaler's Service (endpoint.go), so KEDA never reaches a standby pod. When the leader stops, it ends
// the gRPC streams without an error, and KEDA reopens them within two seconds.
//
// Package externalscaler contains the generated gRPC code. After changing its .proto file, run:
//
//	protoc -I controllers/keda/externalscaler externalscaler.proto \
//	  --go_out=. --go_opt=module=github.com/wamp-operator/wamp-operator \
//	  --go-grpc_out=. --go-grpc_opt=module=github.com/wamp-operator/wamp-operator
package keda
