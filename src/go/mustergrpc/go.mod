module muster.invalid/muster/mustergrpc

go 1.19

require (
	google.golang.org/grpc v1.33.3
	muster.invalid/muster v0.0.0
)

replace muster.invalid/muster => ../
