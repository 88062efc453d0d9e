package main

import (
	"runtime"
	"runtime/debug"
)

// delayFirstCollection lets a small heap grow to about 64 MB before it is collected. Loading thousands of roots
// otherwise takes many collections that free little.
func delayFirstCollection() {
	usual := debug.SetGCPercent(1600)
	runtime.AddCleanup(new([64]byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
}
