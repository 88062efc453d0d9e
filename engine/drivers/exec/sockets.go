package exec

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// trustingSockets returns the sockets of services that run commands or give out data based only on a client's user ID.
func trustingSockets() []string {
	own := fmt.Sprint("/run/user/", os.Geteuid())
	return []string{
		"/var/run/docker.sock", "/run/containerd/containerd.sock", "/run/podman/podman.sock", "/run/systemd/private",
		"/run/postgresql/.s.PGSQL.5432", own + "/bus", own + "/systemd/private", own + "/docker.sock", own + "/podman/podman.sock",
	}
}

// checkSockets returns an error if a sandboxed command could escape through one of the sockets. Landlock restricts
// sockets only from version 9.
func checkSockets(version int, sockets []string) error {
	for _, path := range sockets {
		if version < 9 && unix.Access(path, unix.W_OK) == nil {
			return fmt.Errorf("this kernel cannot keep planned code from using %s (set isolation to landlock to accept that)", path)
		}
	}
	return nil
}
