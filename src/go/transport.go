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

// DefaultConnectTimeout is the default of Transport.ConnectTimeout.
const DefaultConnectTimeout = time.Second

const (
	maxUpstreams = 128
	// A request fails if the server closes the idle connection at the same moment, so this is
	// below the keep-alive timeouts of common servers.
	upstreamIdleTimeout = time.Second
)

// A Transport is an http.RoundTripper that sends a request for http://NAME/path to an instance
// of the service NAME. If no connection can be made, it tries each other instance once. Unlike
// http.Transport, it never repeats a request that was sent, even on a pooled connection.
//
// It uses HTTP/1.1, and follows the 128 most recently called services. It is safe for concurrent
// use. Do not copy it or change its fields after the first request.
type Transport struct {
	Client         *Client       // The default is a zero Client.
	Tags           []string      // as in ResolveOptions
	Near           bool          // as in ResolveOptions
	ConnectTimeout time.Duration // for each connection attempt, and each TLS handshake
	TLSConfig      *tls.Config   // for https://NAME; the default ServerName is NAME

	mu            sync.Mutex
	upstreams     map[string]*upstream
	closed        bool
	defaultClient Client
}

type upstream struct {
	resolver *Resolver
	pool     *http.Transport
	lastUsed time.Time
}

// HTTPClient returns a client with a new Transport and a Timeout of 30 seconds.
// Create it once and reuse it.
func (c *Client) HTTPClient() *http.Client {
	return &http.Client{Transport: &Transport{Client: c}, Timeout: 30 * time.Second}
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	call := serviceCall{request: req, body: req.Body}
	defer call.closeUnusedBody()
	service, err := t.upstream(req.URL)
	if err != nil {
		return nil, err
	}
	tried := map[string]bool{}
	untried := func(instance Instance) bool { return !tried[instance.Address] }
	var lastErr error
	for {
		instance, err := service.resolver.PickFunc(req.Context(), untried)
		if err != nil && lastErr != nil {
			message := fmt.Sprintf("cannot connect to any instance of %q", req.URL.Host)
			return nil, &Error{Code: CodeUnreachable, Message: message, Err: lastErr}
		} else if err != nil {
			return nil, err
		}
		response, tryNext, err := call.send(service.pool, instance.Address)
		if !tryNext {
			return response, err
		}
		tried[instance.Address], lastErr = true, err
	}
}

func (t *Transport) upstream(target *url.URL) (*upstream, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil, ErrClosed
	}
	if t.upstreams == nil {
		t.upstreams = map[string]*upstream{}
	}
	service := t.upstreams[target.Host]
	if service == nil {
		if len(t.upstreams) == maxUpstreams {
			t.evictOldest()
		}
		options := &ResolveOptions{Tags: t.Tags, Near: t.Near}
		resolver := orDefault(t.Client, &t.defaultClient).Resolve(target.Host, options)
		service = &upstream{resolver: resolver, pool: t.newPool(target.Hostname())}
		t.upstreams[target.Host] = service
	}
	service.lastUsed = time.Now()
	return service, nil
}

func (t *Transport) newPool(name string) *http.Transport {
	config := orDefault(t.TLSConfig.Clone(), &tls.Config{})
	config.ServerName = orDefault(config.ServerName, name)
	config.NextProtos = []string{"http/1.1"}
	dialer := net.Dialer{Timeout: orDefault(t.ConnectTimeout, DefaultConnectTimeout)}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &countingConn{Conn: conn}, nil
		},
		Proxy:               preventReplay,
		TLSClientConfig:     config,
		TLSHandshakeTimeout: dialer.Timeout,
		IdleConnTimeout:     upstreamIdleTimeout,
		MaxIdleConnsPerHost: maxIdlePerHost,
	}
}

func (t *Transport) evictOldest() {
	var oldest *upstream
	for _, service := range t.upstreams {
		if oldest == nil || service.lastUsed.Before(oldest.lastUsed) {
			oldest = service
		}
	}
	t.remove(oldest)
}

func (t *Transport) remove(service *upstream) {
	service.resolver.cancel()
	service.pool.CloseIdleConnections()
	delete(t.upstreams, service.resolver.name)
}

// Close stops following services. Requests that were sent continue. It always returns nil.
func (t *Transport) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	for _, service := range t.upstreams {
		t.remove(service)
	}
	return nil
}
