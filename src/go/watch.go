package muster

import (
	"context"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A serviceWatch follows a service with one blocking query, for any number of Resolvers.
type serviceWatch struct {
	name        string
	cancel      context.CancelFunc
	done        chan struct{}
	state       atomic.Pointer[snapshot]
	unreachable unreachableSet

	mu      sync.Mutex
	waiters map[*Resolver]chan struct{}
	waitEnd time.Time
}

func (c *Client) watchService(name string, query url.Values) *serviceWatch {
	ctx, cancel := context.WithCancel(context.Background())
	w := &serviceWatch{name: name, cancel: cancel, done: make(chan struct{})}
	w.publish(w.pending())
	go w.run(ctx, &poller{session: c.session(), path: "/v1/services", query: query})
	return w
}

func (w *serviceWatch) stop() {
	w.cancel()
	<-w.done
}

func (w *serviceWatch) pending() *snapshot {
	return &snapshot{err: &Error{Code: CodeUnavailable, Hint: "run 'muster doctor'",
		Message: fmt.Sprintf("the agent has no current list of the service %q", w.name)}}
}

func (w *serviceWatch) run(ctx context.Context, poll *poller) {
	defer close(w.done)
	if w.name == "" || strings.ContainsAny(w.name, "*?[,") {
		w.publish(&snapshot{err: invalid("service name", w.name, "name exactly one service")})
		return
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
			if list.Services[i].Weight < 1 {
				list.Services[i].Weight = 1
			}
		}
		last := w.state.Load()
		hasList := last.err == nil
		switch {
		case hasList && (err != nil || list.KeepLast):
		case err != nil:
			w.publish(&snapshot{err: err})
		case list.KeepLast && len(list.Services) == 0:
			w.publish(w.pending())
		case !hasList || last.zone != list.Zone ||
			!reflect.DeepEqual(last.all.instances, list.Services):
			w.publish(newSnapshot(list.Services, list.Zone))
		}
		if list.KeepLast {
			poll.wait = stalePollWait
		}
		if err != nil && poll.backOff(ctx, err) != nil {
			return
		}
	}
}

func (w *serviceWatch) publish(next *snapshot) {
	w.unreachable.keepOnly(next.addresses)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.state.Store(next)
	for _, waiter := range w.waiters {
		close(waiter)
	}
	w.waiters = map[*Resolver]chan struct{}{}
}

// changed returns a channel that is closed at the next change, or by wake.
func (w *serviceWatch) changed(r *Resolver) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters[r] == nil {
		w.waiters[r] = make(chan struct{})
	}
	return w.waiters[r]
}

func (w *serviceWatch) wake(r *Resolver) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if waiter := w.waiters[r]; waiter != nil {
		close(waiter)
		delete(w.waiters, r)
	}
}

// remainingWait returns what is left of the one wait for a first list, which the first caller
// starts.
func (w *serviceWatch) remainingWait() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waitEnd.IsZero() {
		w.waitEnd = time.Now().Add(requestTimeout)
	}
	return time.Until(w.waitEnd)
}
