package exec

import (
	"fmt"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// filterCalls denies what Landlock does not cover: setting another process's limits, which
// can kill it, and for an offline command every socket but a Unix one.
func filterCalls(offline bool) error {
	arch, ok := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !ok {
		return fmt.Errorf("it needs amd64 or arm64, not %s", runtime.GOARCH)
	}
	const number, architecture, firstArgument = 0, 4, 16 // offsets in struct seccomp_data
	const x32 = 1 << 30
	type code = []unix.SockFilter
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	skip := func(test uint16, value uint32, ifTrue, ifFalse uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test, K: value, Jt: ifTrue, Jf: ifFalse}
	}
	deny := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)}
	onlyWith := func(call, argument uint32) code {
		return code{load(number), skip(unix.BPF_JEQ, call, 0, 3), load(firstArgument), skip(unix.BPF_JEQ, argument, 1, 0), deny}
	}
	// The 32-bit interfaces number their calls differently.
	filter := slices.Concat(
		code{load(architecture), skip(unix.BPF_JEQ, arch, 1, 0), deny},
		code{load(number), skip(unix.BPF_JGE, x32, 0, 1), deny},
		onlyWith(unix.SYS_PRLIMIT64, 0))
	if offline { // io_uring can open sockets too
		filter = slices.Concat(filter, onlyWith(unix.SYS_SOCKET, unix.AF_UNIX), code{load(number), skip(unix.BPF_JEQ, unix.SYS_IO_URING_SETUP, 0, 1), deny})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}                                                                        //nolint:gosec // a few instructions
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 { //nolint:gosec // the call takes a pointer
		return fmt.Errorf("seccomp: %w", errno)
	}
	return nil
}
