package mustergrpc

import (
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"

	"muster.invalid/muster"
)

const policy = "muster"

// serviceKey is the address attribute that holds the *muster.Resolver.
type serviceKey struct{}

func init() {
	config := base.Config{HealthCheck: true}
	balancer.Register(base.NewBalancerBuilder(policy, pickerBuilder{}, config))
}

type pickerBuilder struct{}

func (pickerBuilder) Build(info base.PickerBuildInfo) balancer.Picker {
	p := &picker{ready: map[string]balancer.SubConn{}}
	for conn, each := range info.ReadySCs {
		p.ready[each.Address.Addr] = conn
		if values := each.Address.Attributes; values != nil {
			p.service, _ = values.Value(serviceKey{}).(*muster.Resolver)
		}
	}
	return p
}

type picker struct {
	service *muster.Resolver
	ready   map[string]balancer.SubConn
}

func (p *picker) isReady(instance muster.Instance) bool { return p.ready[instance.Address] != nil }

func (p *picker) Pick(info balancer.PickInfo) (balancer.PickResult, error) {
	if p.service != nil {
		instance, err := p.service.Pick(info.Ctx) // takes constant time, unlike PickFunc
		if err == nil && !p.isReady(instance) {
			instance, err = p.service.PickFunc(info.Ctx, p.isReady)
		}
		if err == nil {
			return balancer.PickResult{SubConn: p.ready[instance.Address]}, nil
		}
	}
	// Until gRPC has applied a completely new list, the previous connections serve the calls.
	for _, conn := range p.ready {
		return balancer.PickResult{SubConn: conn}, nil
	}
	return balancer.PickResult{}, balancer.ErrNoSubConnAvailable
}
