package main

import (
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"
	"syscall"
	"time"

	"muster.invalid/muster"
)

var services, plain http.Client

func seconds(count float64) time.Duration { return time.Duration(count * float64(time.Second)) }

func resetHTTPClients() {
	services = *agent.HTTPClient()
	transport := services.Transport.(*muster.Transport)
	transport.Near, transport.ConnectTimeout = connection.Near, seconds(connection.ConnectTimeout)
	services.Jar, _ = cookiejar.New(nil) // It never fails.
	plain.Jar, _ = cookiejar.New(nil)
}

func (c command) httpClient() *http.Client {
	if c.Fresh {
		resetHTTPClients()
	}
	client := services
	if c.Plain {
		client = plain
	}
	client.Timeout = seconds(c.Timeout)
	if c.Manual {
		client.CheckRedirect = func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse
		}
	}
	return &client
}

func (c command) call() (any, error) {
	var upload io.Reader = strings.NewReader(strings.Repeat(c.Body, c.Repeat))
	if c.Stream {
		upload = io.MultiReader(upload) // hides the length, and cannot be rewound
	}
	request, err := http.NewRequest(c.Method, c.URL, upload)
	if err != nil {
		return nil, err
	}
	for name, value := range c.Headers {
		request.Header.Set(name, value)
	}
	request.Host = request.Header.Get("Host")
	response, err := c.httpClient().Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var download io.Reader = response.Body
	if c.Peek {
		download = io.LimitReader(download, 1)
	}
	body, err := io.ReadAll(download)
	headers := object{}
	for name, values := range response.Header {
		headers[strings.ToLower(name)] = strings.Join(values, ", ")
	}
	return object{
		"status": response.StatusCode, "body": string(body), "headers": headers,
		"url": response.Request.URL.String(), "redirected": response.Request.Response != nil,
	}, err
}

// typeOf classifies an error with the tests that applications use.
func typeOf(err error) string {
	switch {
	case os.IsTimeout(err):
		return "Timeout"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "ECONNREFUSED"
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "ErrUnexpectedEOF"
	case errors.As(err, new(x509.HostnameError)):
		return "HostnameError"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "UnknownAuthorityError"
	}
	return "error"
}
