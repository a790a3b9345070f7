// Prints the nanoseconds per choice for each service in the arguments.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"muster.invalid/muster"
)

const picks = 20_000

func main() {
	var agent muster.Client
	for _, name := range os.Args[1:] {
		resolver := agent.Resolve(name, nil)
		start := time.Now()
		for i := 0; i < picks; i++ {
			if _, err := resolver.Pick(context.Background()); err != nil {
				log.Fatal(err)
			}
		}
		fmt.Println(float64(time.Since(start)) / picks)
	}
}
