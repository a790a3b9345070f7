package muster

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"time"
)

// An Instance is one address of a service.
type Instance struct {
	Service string
	Address string // IP:PORT
	Member  MemberRef
	Zone    string
	Weight  int
	Tags    map[string]string // shared between callers, so do not modify it
}

// ResolveOptions select among the instances of a service. Nil selects all usable instances.
type ResolveOptions struct {
	Tags []string // as in MemberFilter
	Near bool     // Pick instances in the agent's zone, if there are any.
}

// A Resolver keeps a local, current list of the instances of a service that should get traffic.
// While the agent is down or cannot provide a good list, the last list stays in use.
// A Resolver is safe for concurrent use.
type Resolver struct {
	name   string
	near   bool
	cancel context.CancelFunc
	done   chan struct{}
	state  atomic.Pointer[snapshot]
}

// A snapshot is immutable.
type snapshot struct {
	instances []Instance
	zone      string
	err       error // why there is no list
	replaced  chan struct{}
}

// Resolve starts to follow a service in the background. Keep the Resolver for as long as you
// call the service, and then close it.
func (c *Client) Resolve(name string, options *ResolveOptions) *Resolver {
	o := orZero(options)
	ctx, cancel := context.WithCancel(context.Background())
	r := &Resolver{name: name, near: o.Near, cancel: cancel, done: make(chan struct{})}
	r.publish(snapshot{err: r.pending()})
	query := newQuery(o.Tags, "name", name, "usable", "1")
	go r.run(ctx, &poller{session: c.session(), path: "/v1/services", query: query})
	return r
}

func (r *Resolver) pending() error {
	return &Error{Code: CodeUnavailable, Hint: "run 'muster doctor'",
		Message: fmt.Sprintf("the agent has no current list of the service %q", r.name)}
}

func (r *Resolver) run(ctx context.Context, poll *poller) {
	defer close(r.done)
	defer r.publish(snapshot{err: ErrClosed})
	if r.name == "" || strings.ContainsAny(r.name, "*?[,") {
		r.publish(snapshot{err: invalid("service name", r.name, "name exactly one service")})
		<-ctx.Done()
	}
	for {
		var list struct {
			Services []Instance
			Zone     string `json:"local_zone"`
			KeepLast bool   `json:"keep_last"`
		}
		err := poll.next(ctx, &list)
		if ctx.Err() != nil {
			return
		}
		for i := range list.Services {
			list.Services[i].Weight = orDefault(list.Services[i].Weight, 1)
		}
		last := r.state.Load()
		hasList := last.err == nil
		switch {
		case hasList && (err != nil || list.KeepLast):
		case err != nil:
			r.publish(snapshot{err: err})
		case list.KeepLast && len(list.Services) == 0:
			r.publish(snapshot{err: r.pending()})
		case !hasList || last.zone != list.Zone ||
			!reflect.DeepEqual(last.instances, list.Services):
			r.publish(snapshot{instances: list.Services, zone: list.Zone})
		}
		if list.KeepLast {
			poll.wait = stalePollWait
		}
		if err != nil && poll.backOff(ctx, err) != nil {
			return
		}
	}
}

func (r *Resolver) publish(next snapshot) {
	next.replaced = make(chan struct{})
	if last := r.state.Swap(&next); last != nil {
		close(last.replaced)
	}
}

func (r *Resolver) await(ctx context.Context) (*snapshot, error) {
	state := r.state.Load()
	if state.err == nil {
		return state, nil
	}
	timer := time.NewTimer(requestTimeout)
	defer timer.Stop()
	for ; isTransient(state.err); state = r.state.Load() {
		select {
		case <-state.replaced:
		case <-timer.C:
			return state, state.err
		case <-ctx.Done():
			return state, fmt.Errorf("%v: %w", state.err, ctx.Err())
		}
	}
	return state, state.err
}

// Instances returns the usable instances in all zones. It makes no request, but waits up to
// 10 seconds if the first list has not arrived yet.
func (r *Resolver) Instances(ctx context.Context) ([]Instance, error) {
	state, err := r.await(ctx)
	return append([]Instance(nil), state.instances...), err
}

// Changed returns a channel that is closed at the next change. To miss no change, call it
// before Instances.
func (r *Resolver) Changed() <-chan struct{} { return r.state.Load().replaced }

// Pick chooses an instance at random, in proportion to its weight. It waits as Instances does.
// If the list is empty, the error wraps ErrNoInstances.
func (r *Resolver) Pick(ctx context.Context) (Instance, error) {
	return r.PickFunc(ctx, func(Instance) bool { return true })
}

// PickFunc is like Pick, but considers only the instances for which accept returns true.
func (r *Resolver) PickFunc(ctx context.Context, accept func(Instance) bool) (Instance, error) {
	state, err := r.await(ctx)
	if err != nil {
		return Instance{}, err
	}
	var choice Instance
	total, foundNear := 0, false
	for _, instance := range state.instances {
		near := r.near && state.zone != "" && instance.Zone == state.zone
		if (foundNear && !near) || !accept(instance) {
			continue
		}
		if near && !foundNear {
			total, foundNear = 0, true
		}
		// This is weighted reservoir sampling, which needs only one pass.
		if total += instance.Weight; randomBelow(total) < instance.Weight {
			choice = instance
		}
	}
	if total == 0 {
		return choice, &Error{Code: CodeUnavailable, Err: ErrNoInstances,
			Message: fmt.Sprintf("cannot resolve the service %q", r.name),
			Hint:    "list the instances with 'muster services'"}
	}
	return choice, nil
}

// Close stops the updates. It always returns nil.
func (r *Resolver) Close() error {
	r.cancel()
	<-r.done
	return nil
}
