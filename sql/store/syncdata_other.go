//go:build !linux

package store

import "os"

// syncData flushes a file's content to the disk.
func syncData(file *os.File) error { return file.Sync() }
