package clienttest

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"muster.invalid/muster"
	"muster.invalid/muster/mustergrpc"
)

func fakeAgent(t *testing.T, handler http.HandlerFunc) *muster.Client {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close) // hangs if the client has left a request open
	return &muster.Client{Agent: server.URL}
}

// listing returns a client whose agent has these instances, and the number of lists that it sent.
func listing(t *testing.T, instances ...muster.Instance) (*muster.Client, *atomic.Int32) {
	var lists atomic.Int32
	return fakeAgent(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("index") {
			<-r.Context().Done()
			return
		}
		lists.Add(1)
		json.NewEncoder(w).Encode(map[string]any{"services": instances})
	}), &lists
}

func TestHandlesShareAQueryAndCloseIndependently(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	client, lists := listing(t, muster.Instance{Address: server.Listener.Addr().String()})
	first, second := client.Resolve("web", nil), client.Resolve("web", nil)
	defer second.Close()
	must(first.Pick(ctx))
	changed := first.Changed()
	first.Close()
	first.Close()
	<-changed
	_, err := first.Pick(ctx)
	equal(t, errors.Is(err, muster.ErrClosed), true)
	must(second.Pick(ctx))

	kept := client.HTTPClient()
	defer kept.Transport.(*muster.Transport).Close()
	for i := 0; i < 3; i++ {
		must(kept.Get("http://web/")).Body.Close()
		brief := client.HTTPClient()
		must(brief.Get("http://web/")).Body.Close()
		brief.Transport.(*muster.Transport).Close()
	}
	equal(t, lists.Load(), 1)
}

func TestEachTransportKeepsItsOwnRecentServices(t *testing.T) {
	client, lists := listing(t)
	quiet, busy := client.HTTPClient(), client.HTTPClient()
	defer quiet.Transport.(*muster.Transport).Close()
	defer busy.Transport.(*muster.Transport).Close()
	quiet.Get("http://web/")
	for i := 0; i < 150; i++ {
		busy.Get(fmt.Sprint("http://tenant-", i))
	}
	_, err := quiet.Get("http://web/")
	equal(t, errors.Is(err, muster.ErrNoInstances), true)
	equal(t, lists.Load(), 151)
}

func TestChoiceFollowsWeights(t *testing.T) {
	instances := make([]muster.Instance, 600)
	for i := range instances {
		instances[i] = muster.Instance{Address: fmt.Sprint(i), Weight: 1 + i%2*8}
	}
	client, _ := listing(t, instances...)
	resolver := client.Resolve("web", nil)
	defer resolver.Close()
	byWeight, seen := map[int]int{}, map[string]bool{}
	for i := 0; i < 100_000; i++ {
		choice := must(resolver.Pick(ctx))
		byWeight[choice.Weight]++
		seen[choice.Address] = true
	}
	equal(t, 9_000 < byWeight[1] && byWeight[1] < 11_000, true)
	equal(t, len(seen), 600)
	isLast := func(each muster.Instance) bool { return each.Address == "599" }
	equal(t, must(resolver.PickFunc(ctx, isLast)).Address, "599")
}

func TestPickFuncOffersEachInstanceOnceInOrder(t *testing.T) {
	client, _ := listing(t, []muster.Instance{{Address: "a"}, {Address: "b"}, {Address: "c"}}...)
	resolver := client.Resolve("web", nil)
	defer resolver.Close()
	for _, accepts := range []bool{true, false} {
		offered := ""
		_, err := resolver.PickFunc(ctx, func(each muster.Instance) bool {
			offered += each.Address
			return accepts
		})
		equal(t, offered, "abc")
		equal(t, errors.Is(err, muster.ErrNoInstances), !accepts)
	}
}

func TestHTTPClientHasADefaultTimeout(t *testing.T) {
	equal(t, new(muster.Client).HTTPClient().Timeout, 30*time.Second)
}

func TestReplayedRequestIsNeverUnreachable(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler)
	}))
	defer server.Close()
	client, _ := listing(t, muster.Instance{Address: "127.0.0.1:1"},
		muster.Instance{Address: server.Listener.Addr().String(), Weight: 256})
	client.Replay = true
	services := client.HTTPClient()
	defer services.Transport.(*muster.Transport).Close()
	_, err := services.Get("http://web/")
	equal(t, muster.ErrorCode(err), muster.CodeLost)
}

func TestTraceSeesTheTLSHandshakeOnce(t *testing.T) {
	server := newServer(t, "example.com", http.NotFound) // the name in httptest's certificate
	server.StartTLS()
	var steps []string
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		TLSHandshakeStart: func() { steps = append(steps, "start") },
		TLSHandshakeDone:  func(tls.ConnectionState, error) { steps = append(steps, "done") },
	})
	config := server.Client().Transport.(*http.Transport).TLSClientConfig
	config.VerifyConnection = func(tls.ConnectionState) error {
		steps = append(steps, "verify")
		return nil
	}
	transport := &muster.Transport{TLSConfig: config}
	defer transport.Close()
	request := must(http.NewRequestWithContext(traced, "GET", "https://example.com/", nil))
	response := must(transport.RoundTrip(request))
	response.Body.Close()
	equal(t, response.TLS.HandshakeComplete, true)
	equal(t, strings.Join(steps, " "), "start verify done")
}

func TestInvalidDirectHosts(t *testing.T) {
	for _, entry := range []string{"*.test", "minio:9000", "http://minio", "."} {
		_, err := (&muster.Client{DirectHosts: []string{entry}}).HTTPClient().Get("http://web/")
		equal(t, strings.Contains(fmt.Sprint(err), `DirectHosts entry "`+entry), true)
	}
}

func TestRegistrationAndDrainSurviveABusyAgent(t *testing.T) {
	var count atomic.Int32
	accepted := make(chan string, 2)
	client := fakeAgent(t, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader([]int{200, 429, 503}[count.Add(1)%3])
		if count.Load()%3 != 0 {
			return
		}
		accepted <- strings.TrimSpace(string(must(io.ReadAll(r.Body))))
		fmt.Fprintln(w, "{}")
		if r.URL.Query().Has("hold") {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	})
	service := muster.Service{Name: "web", Port: 1, Check: "tcp", Drain: -1}
	registration := must(client.Register(ctx, service))
	defer registration.Close()
	equal(t, <-accepted, `{"check":"tcp","tags":{}}`)
	must(0, registration.Close())
	equal(t, <-accepted, `{"check":"","status":"draining"}`)
}

func TestGRPCKeepsTheServiceConfigAndBalances(t *testing.T) {
	for i := 0; i < 2; i++ {
		listener := must(net.Listen("tcp", ":0"))
		server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
			if _, ok := s.Context().Deadline(); !ok {
				return errors.New("the call has no deadline")
			}
			return status.Error(codes.NotFound, listener.Addr().String())
		}))
		go server.Serve(listener)
		defer server.Stop()
		register(t, "timed", port(listener.Addr()), 1)
	}
	callBoth := func(config string) error {
		conn, err := grpc.Dial("muster:///timed", grpc.WithInsecure(),
			mustergrpc.WithResolverConfig(&agent, nil, config))
		if err != nil {
			return err
		}
		defer conn.Close()
		seen := map[string]bool{}
		for i := 0; i < 100_000; i++ {
			_, err := healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{})
			if status.Code(err) != codes.NotFound {
				return err
			}
			if seen[err.Error()] = true; len(seen) == 2 {
				return nil
			}
		}
		return errors.New("one server received all calls")
	}
	must(0, callBoth(`{"loadBalancingConfig": [{"pick_first": {}}],
		"methodConfig": [{"name": [{}], "timeout": "600s"}]}`))
	for _, config := range []string{"{", "[]", `{"methodConfig": 1}`} {
		equal(t, strings.Contains(fmt.Sprint(callBoth(config)), "invalid service config"), true)
	}
}
