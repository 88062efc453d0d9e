package store

import (
	"os"
	"syscall"
)

// syncData flushes a file's content to the disk. Like SQLite, it skips the timestamps, which would cost a second
// write.
func syncData(file *os.File) error {
	for {
		err := syscall.Fdatasync(int(file.Fd()))
		if err != syscall.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
