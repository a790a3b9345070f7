package muster

import (
	"context"
	"fmt"
	"math/rand"
	"net/url"
	"sync"
	"time"
)

const (
	retryStep     = 100 * time.Millisecond
	maxRetryDelay = time.Second
	pollWait      = 20 * time.Second
	// The end of a warning does not complete a blocking query.
	stalePollWait = time.Second
)

// Before Go 1.20, the global generator produces the same numbers in every process.
var (
	randomMu sync.Mutex
	random   = rand.New(rand.NewSource(time.Now().UnixNano()))
)

func randomBelow(n int) int {
	randomMu.Lock()
	defer randomMu.Unlock()
	return random.Intn(n)
}

// isTransient reports whether the same request can succeed later.
func isTransient(err error) bool {
	switch ErrorCode(err) {
	case CodeUnreachable, CodeLost, CodeTimeout, CodeBusy, CodeUnavailable:
		return true
	}
	return details(err).Cause == "service_held"
}

// backOff reports err and waits before the next attempt. It fails only if ctx ends.
func (s *session) backOff(ctx context.Context, err error) error {
	e := details(err)
	if kind := e.Code + "/" + e.Cause; kind != s.lastError && ctx.Err() == nil {
		s.lastError = kind
		s.client.warn(fmt.Errorf("%w (retrying)", err))
	}
	if s.delay < maxRetryDelay {
		s.delay += retryStep
	}
	timer := time.NewTimer(e.RetryAfter + s.delay - time.Duration(randomBelow(int(s.delay/2))))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// A poller follows a list with blocking queries.
type poller struct {
	*session
	path  string
	query url.Values
	wait  time.Duration
}

// next returns immediately at first and after an error. Otherwise it waits for a change.
func (p *poller) next(ctx context.Context, result any) error {
	if p.query.Has("index") {
		p.query.Set("wait", p.wait.String())
	}
	header, err := p.call(ctx, request{path: p.path, query: p.query, wait: p.wait}, result)
	if err != nil {
		p.query.Del("index")
		p.query.Del("wait")
		p.wait = 0
		return err
	}
	p.query.Set("index", header.Get("Muster-Version"))
	p.wait = pollWait
	if header.Get("Muster-Warning") != "" {
		p.wait = stalePollWait
	}
	return nil
}
