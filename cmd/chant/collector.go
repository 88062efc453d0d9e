package main

import (
	"runtime"
	"runtime/debug"
	"sync"
)

// delayFirstCollection lets a small heap grow to about 64 MB before it is collected. Loading thousands of roots,
// tags or commits otherwise takes many collections that free little. A second call would never restore the setting.
var delayFirstCollection = sync.OnceFunc(func() {
	usual := debug.SetGCPercent(1600)
	runtime.AddCleanup(new([64]byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
})
