// A goroutine counts until another has set a flag. The wait is long enough for the runtime to preempt it with a signal.
package main

import (
	"fmt"
	"sync/atomic"
	"time"
)

func main() {
	var isReady atomic.Bool
	time.AfterFunc(50*time.Millisecond, func() { isReady.Store(true) })
	passes := 0
	for !isReady.CompareAndSwap(true, false) {
		passes++
	}
	fmt.Println("done", passes)
	time.Sleep(time.Hour)
}
