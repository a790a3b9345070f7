package muster

import (
	"context"
	"net/url"
	"reflect"
	"strconv"
	"time"
)

// A MemberRef identifies a member.
type MemberRef struct{ Name, ID string }

// A Member is a host of the cluster, as the agent sees it.
type Member struct {
	Name, ID string
	Address  string    // IP:PORT of its agent
	Status   string    // such as "alive" or "failed"
	Reason   string    // why it is not alive
	Since    time.Time // when it entered this status
	Tags     map[string]string
	Self     bool // whether it is the client's own agent
}

// A MemberFilter selects members. Nil selects all of them.
type MemberFilter struct {
	Name   string   // a glob, such as "web-*"
	Status []string // Any of these must match.
	Tags   []string // All must match: KEY, !KEY, KEY=REGEX or KEY!=REGEX.
}

func (f *MemberFilter) query() url.Values {
	filter := orZero(f)
	query := newQuery(filter.Tags, "name", filter.Name)
	query["status"] = filter.Status
	return query
}

// Members lists the members, sorted by name.
func (c *Client) Members(ctx context.Context, filter *MemberFilter) ([]Member, error) {
	var list struct{ Members []Member }
	_, err := c.session().call(ctx, request{path: "/v1/members", query: filter.query()}, &list)
	return list.Members, err
}

// WatchMembers calls update with the member list, which it must not modify, and again whenever
// the list changes. It blocks until ctx ends or the agent rejects the request.
func (c *Client) WatchMembers(
	ctx context.Context, filter *MemberFilter, update func([]Member),
) error {
	poll := poller{session: c.session(), path: "/v1/members", query: filter.query()}
	var last []Member
	for {
		var list struct{ Members []Member }
		err := poll.next(ctx, &list)
		if isTransient(err) {
			err = poll.backOff(ctx, err)
		} else if err == nil && !reflect.DeepEqual(list.Members, last) {
			last = list.Members
			update(last)
		}
		if err != nil {
			return err
		}
	}
}

// An Owner is a member or service instance that is responsible for a shard key.
type Owner struct {
	Member  MemberRef
	Address string // IP:PORT of the instance, or of the agent if no service was given
	Zone    string
}

// OwnerOptions are the options of Owners. Nil chooses one owner among all members.
type OwnerOptions struct {
	Count   int      // from 1 (the default) to 64
	Service string   // Choose among the instances of this service.
	Tags    []string // as in MemberFilter
}

// Owners returns the owners of a shard key, in order of preference.
func (c *Client) Owners(ctx context.Context, key string, options *OwnerOptions) ([]Owner, error) {
	o := orZero(options)
	r := request{path: "/v1/owners/" + url.PathEscape(key)}
	r.query = newQuery(o.Tags, "service", o.Service)
	if o.Count != 0 {
		r.query.Set("count", strconv.Itoa(o.Count))
	}
	var list struct{ Owners []Owner }
	_, err := c.session().call(ctx, r, &list)
	return list.Owners, err
}
