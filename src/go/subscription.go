package muster

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"time"
)

const confirmInterval = time.Second // during a burst of events

// SubscribeOptions choose where a subscription starts. With nil, it starts at the present.
type SubscribeOptions struct {
	// Cursor names a position that the agent stores, so that a restarted process resumes
	// there. Next confirms the previous event, so each event is delivered at least once.
	Cursor string
	// After resumes after the event with this ID, if you store the position yourself.
	After string
	// FromStart starts with the oldest event that the agent still has.
	FromStart bool
}

// A Subscription delivers events in order, also across restarts of the agent:
//
//	events := agent.Subscribe(ctx, "cache.*", nil)
//	defer events.Close()
//	for events.Next() {
//		handle(events.Event())
//	}
//	return events.Err()
//
// It is not safe for concurrent use. To stop it from another goroutine, cancel its context.
type Subscription struct {
	ctx                            context.Context
	session, confirms              *session
	query                          url.Values
	body                           io.Closer
	lines                          *bufio.Reader // nil while disconnected
	event                          Event
	gap                            *Event // to deliver before the next line
	err                            error
	host                           string // The host ID changes with a new data directory.
	handled, confirmed             string // event IDs
	confirmedAt                    time.Time
	interrupted, newCursor, closed bool
}

// Subscribe subscribes to the user events whose names match a glob. It returns when the stream
// is open, so no later event is missed. If the agent is down, Next connects when it is back, and
// starts with a gap unless it can resume. Other errors are available from Err immediately.
func (c *Client) Subscribe(
	ctx context.Context, name string, options *SubscribeOptions,
) *Subscription {
	o := orZero(options)
	s := &Subscription{ctx: ctx, session: c.session(), confirms: c.session(), handled: o.After,
		query: newQuery(nil, "type", "user", "name", name, "cursor", o.Cursor)}
	if o.FromStart {
		s.query.Set("from_start", "1")
	}
	s.retryOrFail(s.connect())
	return s
}

func (s *Subscription) connect() error {
	r := request{path: "/v1/events", query: s.query, stream: true, lastEventID: s.handled}
	response, err := s.session.open(s.ctx, r)
	lost := ErrorCode(err) == CodeNotFound && s.handled != ""
	if lost {
		r.lastEventID = ""
		response, err = s.session.open(s.ctx, r)
	}
	if err != nil {
		return err
	}
	s.body, s.lines = response.Body, bufio.NewReader(response.Body)
	hello, err := s.read()
	if err != nil {
		return err
	}
	lost = lost || (s.host != "" && s.host != hello.Self)
	resumed := s.handled != "" || s.query.Has("from_start") ||
		(s.query.Has("cursor") && !hello.NewCursor)
	if lost || (s.interrupted && !resumed) {
		s.gap = &Event{Gap: true, ID: hello.ID, Time: hello.Time}
	}
	if lost || s.handled == "" {
		s.handled, s.confirmed = hello.ID, hello.ID
	}
	s.host, s.newCursor = hello.Self, s.newCursor || hello.NewCursor
	return nil
}

func (s *Subscription) read() (wire wireEvent, err error) {
	line, err := s.lines.ReadBytes('\n')
	if err == io.EOF {
		err = errStreamEnded
	} else if err == nil {
		err = decode(line, &wire)
	}
	return wire, err
}

func (s *Subscription) retryOrFail(err error) {
	if err == nil {
		return
	}
	s.disconnect()
	s.interrupted = true
	if s.err = err; isTransient(err) {
		s.err = s.session.backOff(s.ctx, err)
	}
}

func (s *Subscription) disconnect() {
	if s.lines != nil {
		s.body.Close()
		s.lines = nil
	}
}

// Next waits for the next event or gap. It returns false after Close, when the context ends, or
// if the agent rejects the subscription.
func (s *Subscription) Next() bool {
	if s.closed {
		return false
	}
	s.handled = orDefault(s.event.ID, s.handled)
	s.event = Event{}
	if !s.hasBufferedLine() || time.Since(s.confirmedAt) > confirmInterval {
		// The next confirmation or connection makes up for a failure.
		if err := s.confirm(s.ctx); err != nil && s.ctx.Err() == nil {
			s.session.client.warn(err)
		}
	}
	for s.err == nil {
		switch {
		case s.ctx.Err() != nil:
			s.retryOrFail(s.ctx.Err())
		case s.gap != nil:
			s.event, s.gap = *s.gap, nil
			return true
		case s.lines == nil:
			s.retryOrFail(s.connect())
		default:
			wire, err := s.read()
			if err == nil && (wire.Type == "user" || wire.Type == "gap") {
				s.event = wire.event()
				return true
			}
			s.retryOrFail(err)
		}
	}
	return false
}

func (s *Subscription) hasBufferedLine() bool {
	if s.lines == nil {
		return false
	}
	buffered, _ := s.lines.Peek(s.lines.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}

func (s *Subscription) confirm(ctx context.Context) error {
	cursor := s.query.Get("cursor")
	if cursor == "" || s.handled == s.confirmed {
		return nil
	}
	s.confirmedAt = time.Now()
	r := request{method: http.MethodPut, path: "/v1/cursors/" + url.PathEscape(cursor),
		body: map[string]string{"after": s.handled}}
	_, err := s.confirms.call(ctx, r, &struct{}{})
	if err == nil {
		s.confirmed = s.handled
	}
	return err
}

// Event returns the event that the last call of Next received.
func (s *Subscription) Event() Event { return s.event }

// Err returns the error that ended the subscription, which may be that of its context.
func (s *Subscription) Err() error { return s.err }

// HasNewCursor reports whether the agent had to create the cursor, because it was never used or
// has expired. Earlier events are then skipped, unless FromStart is set.
func (s *Subscription) HasNewCursor() bool { return s.newCursor }

// Close ends the subscription and saves its cursor. If you leave the loop early, the current
// event stays unconfirmed, and the next subscription with this cursor receives it again.
func (s *Subscription) Close() error {
	s.closed = true
	s.disconnect()
	return s.confirm(context.Background())
}
