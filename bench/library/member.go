// One member on memberlist; member.c is its twin. It prints "NANOSECONDS up|failed NAME".
package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/hashicorp/memberlist"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if len(os.Args) != 4 && len(os.Args) != 5 {
		log.Fatalf("usage: %s NAME IP KEY-FILE [PEER]", os.Args[0])
	}
	config := memberlist.DefaultLANConfig()
	config.Name = os.Args[1]
	config.BindAddr = os.Args[2]
	key, err := os.ReadFile(os.Args[3])
	check(err)
	config.SecretKey, err = base64.StdEncoding.DecodeString(string(key))
	check(err)
	config.LogOutput = io.Discard
	// Join blocks if the channel cannot hold an event for each member.
	events := make(chan memberlist.NodeEvent, 256)
	config.Events = &memberlist.ChannelEventDelegate{Ch: events}
	list, err := memberlist.Create(config)
	check(err)
	_, err = list.Join(os.Args[4:])
	check(err)
	for event := range events {
		switch event.Event {
		case memberlist.NodeJoin:
			fmt.Println(time.Now().UnixNano(), "up", event.Node.Name)
		case memberlist.NodeLeave:
			fmt.Println(time.Now().UnixNano(), "failed", event.Node.Name)
		}
	}
}
