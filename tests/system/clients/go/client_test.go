// These tests cover what is specific to Go. ../go_test.py provides the agent.
package clienttest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"muster.invalid/muster"
	"muster.invalid/muster/mustergrpc"
)

var (
	ctx   = context.Background()
	agent muster.Client
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func port(address net.Addr) int { return address.(*net.TCPAddr).Port }

// register returns when the agent lists the instance.
func register(t *testing.T, name string, port, weight int) *muster.Registration {
	service := muster.Service{Name: name, Port: port, Weight: weight, Drain: -1}
	registration := must(agent.Register(ctx, service))
	t.Cleanup(func() { registration.Close() })
	resolver := agent.Resolve(fmt.Sprint(name, ":", port), nil)
	defer resolver.Close()
	for changed := resolver.Changed(); len(must(resolver.Instances(ctx))) == 0; {
		<-changed
		changed = resolver.Changed()
	}
	return registration
}

func newServer(t *testing.T, name string, handler http.HandlerFunc) *httptest.Server {
	listener := must(net.Listen("tcp", ":0"))
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	t.Cleanup(server.Close)
	register(t, name, port(listener.Addr()), 1)
	return server
}

func TestStreamedBodySurvivesFailover(t *testing.T) {
	newServer(t, "echo", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s %s", r.Host, must(io.ReadAll(r.Body)))
	}).Start()
	register(t, "echo", 1, 256) // Nothing listens on this port.
	reader, writer := io.Pipe()
	go func() {
		io.WriteString(writer, "tea")
		writer.Close()
	}()
	response := must(agent.HTTPClient().Post("http://echo/", "text/plain", reader))
	equal(t, string(must(io.ReadAll(response.Body))), "echo tea")
}

func TestNoReplayOnPooledTLSConnection(t *testing.T) {
	var calls atomic.Int32
	server := newServer(t, "secure", func(http.ResponseWriter, *http.Request) {
		if calls.Add(1) > 1 {
			panic(http.ErrAbortHandler)
		}
	})
	server.StartTLS()
	config := server.Client().Transport.(*http.Transport).TLSClientConfig
	config.ServerName = server.Certificate().DNSNames[0]
	transport := &muster.Transport{TLSConfig: config, ConnectTimeout: time.Minute}
	client := http.Client{Transport: transport}
	must(client.Get("https://secure/")).Body.Close()
	_, err := client.Get("https://secure/")
	equal(t, err != nil, true)
	equal(t, calls.Load(), 2)
	transport.Close()
	_, err = client.Get("https://secure/")
	equal(t, errors.Is(err, muster.ErrClosed), true)
}

func TestErrors(t *testing.T) {
	_, err := agent.HTTPClient().Get("http://missing/")
	equal(t, errors.Is(err, muster.ErrNoInstances), true)
	_, err = agent.Resolve("*", nil).Pick(ctx)
	equal(t, muster.ErrorCode(err), muster.CodeBadRequest)
	_, err = agent.Register(ctx, muster.Service{Name: "heavy", Port: 1, Weight: 257})
	equal(t, muster.ErrorCode(err), muster.CodeBadRequest)
	_, err = (&muster.Client{Agent: "no address"}).Members(ctx, nil)
	equal(t, muster.ErrorCode(err), muster.CodeBadRequest)
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	err = agent.WatchMembers(watching, nil, func([]muster.Member) { cancel() })
	equal(t, errors.Is(err, context.Canceled), true)
}

func TestTokenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	t.Setenv("MUSTER_TOKEN_FILE", path)
	must(agent.Members(ctx, nil)) // The Unix socket does not need the missing file.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"members": [{"name": %q}]}`, r.Header.Get("Authorization"))
	}))
	defer server.Close()
	client := muster.Client{Agent: server.URL}
	for content, token := range map[string]string{
		"\ufeff# CI\r\na#b # new\r\n": "a#b", "#a\n": "#a", "a\nb": "", "": "",
	} {
		equal(t, os.WriteFile(path, []byte(content), 0o600) == nil, true)
		if members, err := client.Members(ctx, nil); token == "" {
			equal(t, muster.ErrorCode(err), muster.CodeForbidden)
		} else {
			equal(t, must(members, err)[0].Name, "Bearer "+token)
		}
	}
}

func TestCursorRedeliversUnconfirmedBinaryEvent(t *testing.T) {
	options := &muster.SubscribeOptions{Cursor: "jobs"}
	events := agent.Subscribe(ctx, "job", options)
	equal(t, events.HasNewCursor(), true)
	for _, payload := range []string{"", "a b", "\xff\x00"} {
		receipt := must(agent.Send(ctx, "job", []byte(payload), &muster.SendOptions{Wait: "all"}))
		equal(t, receipt.Enough && events.Next(), true)
		equal(t, string(events.Event().Payload), payload)
	}
	equal(t, events.Close() == nil, true)
	events = agent.Subscribe(ctx, "job", options)
	defer events.Close()
	equal(t, events.Next(), true)
	equal(t, string(events.Event().Payload), "\xff\x00")
}

func TestFindsOwnAgent(t *testing.T) {
	socket, state := os.Getenv("MUSTER_AGENT"), t.TempDir()
	t.Setenv("MUSTER_AGENT", "")
	t.Setenv("XDG_STATE_HOME", state)
	link := func(name string) {
		path := filepath.Join(state, "muster", name, "agent.sock")
		must(0, os.MkdirAll(filepath.Dir(path), 0o700))
		must(0, os.Symlink(socket, path))
	}
	link(".")
	equal(t, len(must(new(muster.Client).Members(ctx, nil))), 1)
	link("second")
	_, err := new(muster.Client).Members(ctx, nil)
	equal(t, strings.Contains(fmt.Sprint(err), "several agents"), true)
}

func TestGRPCFollowsWeightsAndDeregistration(t *testing.T) {
	withMuster := mustergrpc.WithResolver(&agent, nil)
	conn := must(grpc.Dial("muster:///stock", withMuster, grpc.WithInsecure()))
	defer conn.Close()
	client, request := healthpb.NewHealthClient(conn), &healthpb.HealthCheckRequest{}
	_, err := client.Check(ctx, request)
	equal(t, status.Code(err), codes.Unavailable)

	start := func(weight int) (int, *muster.Registration) {
		listener, server := must(net.Listen("tcp", ":0")), grpc.NewServer()
		healthpb.RegisterHealthServer(server, health.NewServer())
		go server.Serve(listener)
		t.Cleanup(server.Stop)
		return port(listener.Addr()), register(t, "stock", port(listener.Addr()), weight)
	}
	awaitShare := func(server, least, most int) {
		t.Helper()
		for round := 0; round < 200; round++ {
			count := 0
			for i := 0; i < 500; i++ {
				var from peer.Peer
				must(client.Check(ctx, request, grpc.Peer(&from)))
				if port(from.Addr) == server {
					count++
				}
			}
			if least <= count && count <= most {
				return
			}
		}
		t.Fatalf("the server never received %d to %d of 500 calls", least, most)
	}
	light, _ := start(1)
	must(client.Check(ctx, request, grpc.WaitForReady(true)))
	heavy, registration := start(9)
	awaitShare(light, 20, 80)
	registration.Close() // The server keeps running.
	awaitShare(heavy, 0, 0)
}
