package muster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"
)

// The values of Error.Code. Later agents may add others.
const (
	CodeBadRequest  = "bad_request"
	CodeForbidden   = "forbidden"
	CodeNotFound    = "not_found"
	CodeConflict    = "conflict"
	CodeTooLarge    = "too_large"
	CodeBusy        = "busy"
	CodeUnavailable = "unavailable"
	CodeUnreachable = "unreachable" // No connection could be made, so nothing was sent.
	CodeLost        = "lost"        // The connection failed; the request may have arrived.
	CodeTimeout     = "timeout"     // The agent did not respond; the request may have arrived.
)

var (
	// ErrNoInstances is wrapped by the error for a service that has no usable instance.
	ErrNoInstances = errors.New("no instance is available")
	// ErrClosed is returned by a Resolver or Transport after Close.
	ErrClosed = errors.New("muster: the resolver or transport is closed")

	errStreamEnded = &Error{Code: CodeLost, Message: "the agent closed the connection"}
)

// An Error is an error response of the API, or a failure that the client detected.
type Error struct {
	Code       string // a stable identifier, such as CodeNotFound
	Cause      string // a more specific identifier, such as "no_such_member", if any
	Message    string
	Hint       string        // the suggested fix, if any
	RetryAfter time.Duration `json:"-"` // the delay that a busy agent requests
	Err        error         `json:"-"` // the underlying error, if any
}

func (e *Error) Error() string {
	text := "muster: " + e.Message
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	if e.Hint != "" {
		text += "; " + e.Hint
	}
	return text
}

func (e *Error) Unwrap() error { return e.Err }

// ErrorCode returns the code of the Error in err's chain, or "" if there is none.
func ErrorCode(err error) string { return details(err).Code }

// A Warning accompanies a response, for example to explain why a list may be stale.
type Warning string

func (w Warning) Error() string { return "muster: warning: " + string(w) }

func details(err error) *Error {
	var found *Error
	if errors.As(err, &found) {
		return found
	}
	return &Error{}
}

func invalid(what, value, hint string) error {
	message := fmt.Sprintf("invalid %s %q", what, value)
	return &Error{Code: CodeBadRequest, Message: message, Hint: hint}
}

func responseError(response *http.Response) error {
	// These defaults remain if the response comes from a proxy.
	e := Error{Code: CodeBadRequest, Message: "the response has status " + response.Status}
	switch status := response.StatusCode; {
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		e.Code = CodeForbidden
	case status == http.StatusTooManyRequests:
		e.Code = CodeBusy
	case status == http.StatusRequestTimeout || status >= 500:
		e.Code = CodeUnavailable
	}
	_ = json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&struct{ Error *Error }{&e})
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil {
		e.RetryAfter = time.Duration(seconds) * time.Second
	}
	switch e.Message {
	case "unknown parameter 'usable'", "unknown parameter 'negation'":
		e.Message = "resolving services and negating tags require Muster 0.14.0 or later"
		e.Hint = "upgrade the agent"
	}
	return &e
}
