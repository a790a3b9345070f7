// Package mustergrpc lets a gRPC client call a Muster service by name:
//
//	conn, err := grpc.Dial("muster:///prices", mustergrpc.WithResolver(&agent, nil), credentials)
//
// Calls are balanced by weight over the connected instances, and stop going to an instance as
// soon as it drains.
package mustergrpc

import (
	"context"
	"fmt"
	"reflect"

	"google.golang.org/grpc"
	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/resolver"

	"muster.invalid/muster"
)

const (
	scheme        = "muster"
	serviceConfig = `{"loadBalancingConfig": [{"` + policy + `": {}}]}`
)

// WithResolver resolves targets of the form muster:///NAME. The options may be nil.
//
// The resolver supplies a service config that selects the load balancing policy "muster". To use
// your own, pass grpc.WithDisableServiceConfig and grpc.WithDefaultServiceConfig, and name that
// policy in it.
func WithResolver(client *muster.Client, options *muster.ResolveOptions) grpc.DialOption {
	return grpc.WithResolvers(builder{client, options})
}

type builder struct {
	client  *muster.Client
	options *muster.ResolveOptions
}

func (builder) Scheme() string { return scheme }

func (b builder) Build(
	target resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions,
) (resolver.Resolver, error) {
	name := serviceName(target)
	if name == "" {
		return nil, fmt.Errorf("muster: the target names no service; use %s:///NAME", scheme)
	}
	ctx, cancel := context.WithCancel(context.Background())
	w := &watcher{b.client.Resolve(name, b.options), cancel}
	go w.run(ctx, conn)
	return w, nil
}

// serviceName reads Endpoint, which is a field in Debian 12's gRPC, and a method in later ones.
func serviceName(target resolver.Target) string {
	if newer, ok := any(&target).(interface{ Endpoint() string }); ok {
		return newer.Endpoint()
	}
	return reflect.ValueOf(target).FieldByName("Endpoint").String()
}

type watcher struct {
	service *muster.Resolver
	cancel  context.CancelFunc
}

func (w *watcher) run(ctx context.Context, conn resolver.ClientConn) {
	// gRPC would reconnect to an address whose attributes change, so all updates share these.
	shared := attributes.New(serviceKey{}, w.service)
	config := conn.ParseServiceConfig(serviceConfig)
	for {
		changed := w.service.Changed()
		instances, err := w.service.Instances(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			addresses := make([]resolver.Address, len(instances))
			for i, each := range instances {
				addresses[i] = resolver.Address{Addr: each.Address, Attributes: shared}
			}
			conn.UpdateState(resolver.State{Addresses: addresses, ServiceConfig: config})
			_, err = w.service.Pick(ctx) // explains an empty list
		}
		if err != nil {
			conn.ReportError(err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// ResolveNow has nothing to do, because the list is always current.
func (*watcher) ResolveNow(resolver.ResolveNowOptions) {}

func (w *watcher) Close() {
	w.cancel()
	w.service.Close()
}
