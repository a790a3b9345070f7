package muster

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
)

// A serviceCall is one request of a Transport, across its attempts on different instances.
type serviceCall struct {
	request *http.Request
	body    io.ReadCloser // nil once net/http is responsible for closing it
}

func (c *serviceCall) closeUnusedBody() {
	if c.body != nil {
		c.body.Close()
	}
}

// send makes one attempt. If tryNext is true, no byte of the request has left this process.
func (c *serviceCall) send(
	pool *http.Transport, address string,
) (response *http.Response, tryNext bool, err error) {
	a := &attempt{}
	ctx := context.WithValue(c.request.Context(), attemptKey{}, a)
	req := c.request.Clone(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { a.started = true },
		GotConn: a.gotConn,
	}))
	req.Host = orDefault(req.Host, req.URL.Host)
	req.URL.Host = address
	hasBody := req.Body != nil && req.Body != http.NoBody
	if hasBody {
		if c.body == nil {
			if c.body, err = req.GetBody(); err != nil {
				return nil, false, err
			}
		}
		req.Body = attemptBody{c.body, a}
	}
	response, err = pool.RoundTrip(req)
	if a.conn.Load() != nil {
		c.body = nil
	}
	if err == nil {
		response.Request = c.request
		return response, false, nil
	}
	bodyIsIntact := !hasBody || c.body != nil || req.GetBody != nil
	return nil, a.started && !a.wasSent() && bodyIsIntact && ctx.Err() == nil, err
}

type attemptKey struct{}

type attempt struct {
	started bool // false if net/http rejected the request as invalid
	conn    atomic.Pointer[countingConn]
	offset  int64 // the bytes that earlier requests wrote to conn
}

func (a *attempt) gotConn(info httptrace.GotConnInfo) {
	if secure, ok := info.Conn.(*tls.Conn); ok {
		info.Conn = secure.NetConn()
	}
	if conn, ok := info.Conn.(*countingConn); ok {
		a.offset = conn.written.Load()
		a.conn.Store(conn)
	}
}

func (a *attempt) wasSent() bool {
	conn := a.conn.Load()
	return conn != nil && conn.written.Load() != a.offset
}

// preventReplay is the Proxy function of a pool. net/http repeats an idempotent request when a
// pooled connection fails, and has no option against that, but it calls Proxy before each try.
func preventReplay(req *http.Request) (*url.URL, error) {
	if req.Context().Value(attemptKey{}).(*attempt).wasSent() {
		return nil, &Error{Code: CodeLost, Message: "the connection to " + req.URL.Host +
			" failed after the request was sent"}
	}
	return nil, nil
}

// An attemptBody stays open for the next instance if no connection was made.
type attemptBody struct {
	io.ReadCloser
	attempt *attempt
}

func (b attemptBody) Close() error {
	if b.attempt.conn.Load() == nil {
		return nil
	}
	return b.ReadCloser.Close()
}

type countingConn struct {
	net.Conn
	written atomic.Int64
}

func (c *countingConn) Write(p []byte) (int, error) {
	c.written.Add(int64(len(p))) // A write in progress counts as sent.
	n, err := c.Conn.Write(p)
	c.written.Add(int64(n - len(p)))
	return n, err
}
