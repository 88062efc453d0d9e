package app

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/chant-bot/chant/engine/drivers/lease"
)

// keptHolder is the name under which the server takes leases, with the facts that tell its state directory from a copy.
type keptHolder struct {
	Holder string `json:"holder"`
	Host   string `json:"host"`
	Boot   string `json:"boot"`
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

// holderFile stores the keptHolder in the state directory.
const holderFile = "holder.json"

// holderOf returns the name under which the server takes leases. The caller must have locked the state directory, so a
// lease with that name belongs to a dead process and can be taken over at once. A copy of the directory, another machine
// or a reboot gives a new name, because the lock then does not prove that the earlier holder is dead.
func holderOf(dir string) (string, error) {
	path := filepath.Join(dir, holderFile)
	here, err := identityOf(path)
	if err != nil {
		return "", err
	}
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("reading who holds leases: %w", err)
	}
	var kept keptHolder
	if json.Unmarshal(data, &kept) == nil && kept.Holder != "" {
		here.Holder = kept.Holder
		if here == kept {
			return kept.Holder, nil
		}
	}
	here.Holder, err = lease.NewHolder()
	if err != nil {
		return "", err
	}
	if data, err = json.Marshal(here); err == nil {
		err = os.WriteFile(path, data, 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("storing the lease holder ID: %w", err)
	}
	return here.Holder, nil
}

// identityOf returns the host, boot ID, device and inode of a file, which no copy shares. It creates a missing file.
func identityOf(path string) (keptHolder, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return keptHolder{}, fmt.Errorf("opening who holds leases: %w", err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return keptHolder{}, fmt.Errorf("opening who holds leases: %w", err)
	}
	host, err := os.Hostname()
	if err != nil {
		return keptHolder{}, fmt.Errorf("reading the host name: %w", err)
	}
	here := keptHolder{Host: host}
	if boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil { // Linux only
		here.Boot = strings.TrimSpace(string(boot))
	}
	if at, ok := info.Sys().(*syscall.Stat_t); ok {
		here.Device, here.Inode = uint64(at.Dev), at.Ino //nolint:unconvert // its type differs between systems
	}
	return here, nil
}
