// The Go driver of the conformance suite. See ../../README.md for the protocol.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"

	"muster.invalid/muster"
)

type command struct {
	Op, URL, Token, Name, Method, Body, Payload, Key, Cursor, Check string

	CAFile         string   `json:"ca_file"`
	DirectHosts    []string `json:"direct_hosts"`
	ConnectTimeout float64  `json:"connect_timeout"`

	Port, Weight, Count, Repeat int
	Timeout                     float64
	Tags, Headers               map[string]string

	Near, Replay, Stream, Manual, Peek, Plain, Fresh bool
}

type object = map[string]any

var (
	ctx           = context.Background()
	agent         *muster.Client
	connection    command
	registrations = map[string]*muster.Registration{}
	resolvers     map[string]*muster.Resolver
	output        sync.Mutex
)

func emit(line object) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

func warn(err error) { emit(object{"warning": err.Error()}) }

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		c := command{Repeat: 1}
		if err := input.Decode(&c); err != nil {
			log.Fatal(err)
		}
		if result, err := c.run(); err != nil {
			emit(object{"error": err.Error(), "code": muster.ErrorCode(err), "type": typeOf(err)})
		} else {
			emit(object{"result": result})
		}
	}
}

func (c command) run() (result any, err error) {
	list := []string{}
	switch c.Op {
	case "connect":
		err = c.connect()
	case "register":
		service := muster.Service{
			Name: c.Name, Port: c.Port, Weight: c.Weight, Tags: c.Tags, Check: c.Check,
		}
		registrations[c.Name], err = agent.Register(ctx, service)
	case "deregister":
		err = registrations[c.Name].Close()
	case "instances":
		instances, err := c.resolver().Instances(ctx)
		for _, instance := range instances {
			list = append(list, instance.Address)
		}
		return list, err
	case "pick":
		for len(list) < c.Count && err == nil {
			var instance muster.Instance
			instance, err = c.resolver().Pick(ctx)
			list = append(list, instance.Address)
		}
		return list, err
	case "call":
		return c.call()
	case "members":
		members, err := agent.Members(ctx, nil)
		return statuses(members), err
	case "watch_members":
		update := func(members []muster.Member) { emit(object{"members": statuses(members)}) }
		go func() { warn(agent.WatchMembers(ctx, nil, update)) }()
	case "send":
		options := &muster.SendOptions{Key: c.Key, Retain: c.Key != ""}
		_, err = agent.Send(ctx, c.Name, []byte(c.Payload), options)
	case "subscribe":
		events := agent.Subscribe(ctx, c.Name, &muster.SubscribeOptions{Cursor: c.Cursor})
		if err = events.Err(); err == nil {
			go follow(events)
		}
	case "retained":
		events, err := agent.Retained(ctx, c.Name)
		values := object{}
		for _, event := range events {
			values[event.Key] = string(event.Payload)
		}
		return values, err
	case "owners":
		owners, err := agent.Owners(ctx, c.Key, &muster.OwnerOptions{Count: c.Count})
		for _, owner := range owners {
			list = append(list, owner.Member.Name)
		}
		return list, err
	default:
		err = fmt.Errorf("unknown op %q", c.Op)
	}
	return nil, err
}

func (c command) connect() error {
	agent = &muster.Client{
		Agent: c.URL, Token: c.Token, OnWarning: warn, DirectHosts: c.DirectHosts, Replay: c.Replay,
	}
	connection, resolvers = c, map[string]*muster.Resolver{}
	resetHTTPClients()
	if c.CAFile == "" {
		return nil
	}
	pem, err := os.ReadFile(c.CAFile)
	agent.TLSConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	agent.TLSConfig.RootCAs.AppendCertsFromPEM(pem)
	return err
}

func (c command) resolver() *muster.Resolver {
	key := fmt.Sprint(c.Name, " ", c.Near)
	if resolvers[key] == nil {
		resolvers[key] = agent.Resolve(c.Name, &muster.ResolveOptions{Near: c.Near})
	}
	return resolvers[key]
}

func follow(events *muster.Subscription) {
	for events.Next() {
		if event := events.Event(); event.Gap {
			emit(object{"gap": true})
		} else {
			emit(object{"event": string(event.Payload)})
		}
	}
	warn(events.Err())
}

func statuses(members []muster.Member) object {
	result := object{}
	for _, member := range members {
		result[member.Name] = member.Status
	}
	return result
}
