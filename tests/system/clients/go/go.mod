module clienttest

go 1.19

// The versions are arbitrary, because the packages of Debian replace them.
require (
	github.com/golang/protobuf v1.99.0
	github.com/lib/pq v1.99.0
	golang.org/x/net v1.99.0
	golang.org/x/sys v1.99.0
	golang.org/x/text v1.99.0
	google.golang.org/genproto v1.99.0
	google.golang.org/grpc v1.99.0
	muster.invalid/muster v0.0.0
	muster.invalid/muster/mustergrpc v0.0.0
)

replace (
	github.com/golang/protobuf => /usr/share/gocode/src/github.com/golang/protobuf
	github.com/lib/pq => /usr/share/gocode/src/github.com/lib/pq
	golang.org/x/net => /usr/share/gocode/src/golang.org/x/net
	golang.org/x/sys => /usr/share/gocode/src/golang.org/x/sys
	golang.org/x/text => /usr/share/gocode/src/golang.org/x/text
	google.golang.org/genproto => /usr/share/gocode/src/google.golang.org/genproto
	google.golang.org/grpc => /usr/share/gocode/src/google.golang.org/grpc
	muster.invalid/muster => ../../../../src/go
	muster.invalid/muster/mustergrpc => ../../../../src/go/mustergrpc
)
