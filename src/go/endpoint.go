package muster

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	agentDialTimeout = 5 * time.Second
	agentIdleTimeout = 4 * time.Second // Agents before 0.14.0 close idle connections after 5 s.
	maxIdlePerHost   = 64
)

type endpoint struct {
	address, url string
	isTCP        bool
	transport    *http.Transport
}

// locate keeps the first agent that it finds, because event IDs are valid on only one agent.
func (c *Client) locate() (agent *endpoint, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.endpoint != nil {
		return c.endpoint, nil
	}
	address := c.Agent
	if address == "" {
		address = os.Getenv("MUSTER_AGENT")
	}
	if address == "" {
		if address, err = findSocket(); err != nil {
			return nil, err
		}
	}
	base, socket, err := parseAddress(address)
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, network, target string) (net.Conn, error) {
		if socket != "" {
			network, target = "unix", socket
		}
		dialer := net.Dialer{Timeout: agentDialTimeout}
		conn, err := dialer.DialContext(ctx, network, target)
		if err != nil {
			return nil, dialError(err)
		}
		return conn, nil
	}
	c.endpoint = &endpoint{address, base, socket == "", &http.Transport{
		DialContext:         dial,
		TLSClientConfig:     c.TLSConfig,
		TLSHandshakeTimeout: agentDialTimeout,
		IdleConnTimeout:     agentIdleTimeout,
		MaxIdleConnsPerHost: maxIdlePerHost,
	}}
	return c.endpoint, nil
}

// parseAddress accepts the same forms as muster --agent.
func parseAddress(address string) (base, socket string, err error) {
	isURL := strings.Contains(address, "://")
	isPath := !isURL && (strings.Contains(address, "/") || strings.HasSuffix(address, ".sock"))
	if path := strings.TrimPrefix(address, "unix:"); path != "" && (isPath || path != address) {
		return "http://muster", path, nil
	}
	if base = address; !isURL {
		base = "http://" + address
	}
	u, err := url.Parse(base)
	if err != nil || u.Host == "" || (!isURL && u.Port() == "") ||
		(u.Scheme != "http" && u.Scheme != "https") {
		return "", "", invalid("agent address", address,
			"use a socket path, HOST:PORT or https://HOST:PORT")
	}
	return strings.TrimSuffix(base, "/"), "", nil
}

func dialError(err error) error {
	e := &Error{Code: CodeUnreachable, Message: "cannot connect to the agent", Err: err,
		Hint: "start the agent, or check MUSTER_AGENT"}
	if errors.Is(err, syscall.EACCES) {
		e.Code = CodeForbidden
		e.Hint = "join the socket's group, which is 'muster' for the packaged agent"
	}
	return e
}

// findSocket prefers the user's own agent to that of the system, as the muster command does.
func findSocket() (string, error) {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		state = filepath.Join(os.Getenv("HOME"), ".local/state")
	}
	steps := [][]string{{state, os.Getenv("XDG_RUNTIME_DIR")}, {"/var/lib", "/run"}}
	if os.Geteuid() == 0 {
		steps = steps[1:]
	}
	failure := errors.New("no agent is running on this host")
	for _, bases := range steps {
		var live []string
		for _, path := range socketsBelow(bases) {
			// A killed agent leaves its socket file behind.
			conn, err := net.DialTimeout("unix", path, agentDialTimeout)
			if err == nil {
				conn.Close()
			}
			if err == nil || errors.Is(err, syscall.EAGAIN) {
				live = append(live, path)
			} else if errors.Is(err, syscall.EACCES) {
				failure = err
			}
		}
		if len(live) == 1 {
			return live[0], nil
		} else if len(live) > 1 {
			return "", &Error{Code: CodeBadRequest, Message: "several agents are running",
				Hint: "set MUSTER_AGENT to one of " + strings.Join(live, ", ")}
		}
	}
	return "", dialError(failure)
}

// socketsBelow skips unreadable directories, because the packaged agent's data directory is
// private even while that agent is stopped.
func socketsBelow(bases []string) (paths []string) {
	for i, base := range bases {
		if !filepath.IsAbs(base) || (i > 0 && base == bases[0]) {
			continue
		}
		directories := []string{"."}
		entries, _ := os.ReadDir(filepath.Join(base, "muster"))
		for _, entry := range entries {
			directories = append(directories, entry.Name())
		}
		for _, directory := range directories {
			path := filepath.Join(base, "muster", directory, "agent.sock")
			if _, err := os.Stat(path); err == nil {
				paths = append(paths, path)
			}
		}
	}
	return paths
}
