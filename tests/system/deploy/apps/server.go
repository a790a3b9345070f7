// Finishes its requests after one SIGTERM. A second one aborts them.
package main

import (
    "context"
    "io"
    "net"
    "net/http"
    "os"
    "os/signal"
    "syscall"
)

func respond(response http.ResponseWriter, request *http.Request) {
    if request.URL.Path == "/hold" {
        if gate, err := http.Get("http://127.0.0.1:9000/"); err == nil {
            io.Copy(response, gate.Body)
        }
    }
}

func main() {
    signals := make(chan os.Signal, 1)
    signal.Notify(signals, syscall.SIGTERM)
    listener, err := net.Listen("tcp", ":8080")
    if err != nil {
        panic(err)
    }
    server := http.Server{Handler: http.HandlerFunc(respond)}
    go server.Serve(listener)
    <-signals
    signal.Reset()
    server.Shutdown(context.Background())
}
