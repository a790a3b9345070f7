package muster

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

const defaultSendTimeout = 5 * time.Second

// An Event is a user event, or a gap.
type Event struct {
	// Gap means that events may have been lost, so state that depends on them, such as a
	// cache, must be rebuilt. A gap has no name or payload.
	Gap      bool
	ID       string // the position in this agent's stream; see SubscribeOptions.After
	Name     string
	Payload  []byte
	Key      string
	Retained bool
	From     MemberRef
	Sequence string // With From.ID, it identifies the event on every agent.
	Time     time.Time
}

type wireEvent struct {
	Event
	Type, Self string
	Payload    string
	Binary     []byte `json:"payload_base64"`
	NewCursor  bool   `json:"new_cursor"`
}

func (w wireEvent) event() Event {
	event := w.Event
	event.Gap = w.Type == "gap"
	event.Payload = append(w.Binary, w.Payload...)
	return event
}

// SendOptions are the options of Send. They may be nil.
type SendOptions struct {
	Key     string        // A later event with this name and key replaces an unread one.
	Retain  bool          // All members keep the latest event for Key, unless it is empty.
	Wait    string        // Wait for acknowledgements: "all", "12" or "90%".
	Timeout time.Duration // the limit for Wait: 5 seconds by default, at most 10 minutes
}

// A Receipt describes a sent event.
type Receipt struct {
	ID      string
	Unsaved bool // The event is not on the agent's disk yet.

	// These fields are set only with SendOptions.Wait.
	Enough             bool // The requested number of members acknowledged it in time.
	Received, Expected int
	Missing            []MemberRef // live members that have not acknowledged it yet
	Absent             []MemberRef // failed members, which receive it when they return
}

// Send sends an event to all members, including this one. It makes one attempt. With
// SendOptions.Wait, a lack of acknowledgements is not an error, so check Receipt.Enough.
func (c *Client) Send(
	ctx context.Context, name string, payload []byte, options *SendOptions,
) (Receipt, error) {
	o := orZero(options)
	body := struct {
		Name    string `json:"name"`
		Payload []byte `json:"payload_base64,omitempty"`
		Key     string `json:"key,omitempty"`
		Retain  bool   `json:"retain,omitempty"`
		Wait    string `json:"wait,omitempty"`
		Timeout string `json:"timeout,omitempty"`
	}{Name: name, Payload: payload, Key: o.Key, Retain: o.Retain, Wait: o.Wait}
	r := request{method: http.MethodPost, path: "/v1/user-events", body: &body}
	if o.Wait != "" {
		r.wait = orDefault(o.Timeout, defaultSendTimeout)
		body.Timeout = fmt.Sprintf("%dms", r.wait.Milliseconds())
	}
	var receipt Receipt
	_, err := c.session().call(ctx, r, &receipt)
	return receipt, err
}

// Retained returns the latest retained event for each name and event key. The name is a glob;
// an empty one matches all events.
func (c *Client) Retained(ctx context.Context, name string) ([]Event, error) {
	var list struct{ Events []wireEvent }
	r := request{path: "/v1/retained", query: newQuery(nil, "name", name)}
	if _, err := c.session().call(ctx, r, &list); err != nil {
		return nil, err
	}
	events := make([]Event, len(list.Events))
	for i, wire := range list.Events {
		events[i] = wire.event()
	}
	return events, nil
}
