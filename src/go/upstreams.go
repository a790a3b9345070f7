package muster

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	maxUpstreams = 128
	// A request fails if the server closes the idle connection at the same moment, so this is
	// below the keep-alive timeouts of common servers.
	upstreamIdleTimeout = time.Second
)

// An upstream serves one host of URLs, so two names never share a TLS connection.
type upstream struct {
	host     string
	resolver *Resolver
	pool     *http.Transport
}

func (u *upstream) stop() {
	go u.resolver.Close() // It waits for OnWarning, which may use the Transport.
	u.pool.CloseIdleConnections()
}

// The Transports of a Client share an upstream if they have the same upstreamKey.
type upstreamKey struct {
	host      string
	tags      string
	tlsConfig *tls.Config
}

type upstreamLease struct {
	*upstream
	release  func()
	lastUsed time.Time
}

// An upstreamCache keeps the upstreams that one Transport has used most recently.
type upstreamCache struct {
	client    *Client
	tags      []string
	tlsConfig *tls.Config

	mu     sync.Mutex
	byHost map[string]*upstreamLease // nil after stop
}

func (c *upstreamCache) get(target *url.URL, service string) (*upstream, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byHost == nil {
		return nil, ErrClosed
	}
	u := c.byHost[target.Host]
	if u == nil {
		if len(c.byHost) == maxUpstreams {
			c.evictOldest()
		}
		u = &upstreamLease{}
		key := upstreamKey{target.Host, fmt.Sprintf("%q", c.tags), c.tlsConfig}
		u.upstream, u.release = c.client.upstreams.acquire(key, func() *upstream {
			return &upstream{host: target.Host, pool: c.newPool(target.Hostname()),
				resolver: c.client.Resolve(service, &ResolveOptions{Tags: c.tags})}
		})
		c.byHost[u.host] = u
	}
	u.lastUsed = time.Now()
	return u.upstream, nil
}

func (c *upstreamCache) newPool(name string) *http.Transport {
	config := orDefault(c.tlsConfig.Clone(), &tls.Config{})
	config.ServerName = orDefault(config.ServerName, name)
	config.NextProtos = []string{"http/1.1"}
	return &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return attemptOf(ctx).dial(ctx)
		},
		DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return attemptOf(ctx).dialTLS(ctx, config)
		},
		Proxy:               preventReplay,
		IdleConnTimeout:     upstreamIdleTimeout,
		MaxIdleConnsPerHost: maxIdlePerHost,
	}
}

func (c *upstreamCache) evictOldest() {
	var oldest *upstreamLease
	for _, u := range c.byHost {
		if oldest == nil || u.lastUsed.Before(oldest.lastUsed) {
			oldest = u
		}
	}
	c.remove(oldest)
}

func (c *upstreamCache) remove(u *upstreamLease) {
	u.release()
	delete(c.byHost, u.host)
}

func (c *upstreamCache) closeIdleConnections() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.byHost {
		u.pool.CloseIdleConnections()
	}
}

func (c *upstreamCache) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.byHost {
		c.remove(u)
	}
	c.byHost = nil
}
