package cli

import (
	"os"
	"strings"

	"github.com/alecthomas/kong"
)

// SignFlag is --sign, whose key file is optional.
type SignFlag struct {
	Set bool
	Key string
}

// Decode takes the next word as the key if it is a path. An op or a gate may follow the flag too.
func (f *SignFlag) Decode(ctx *kong.DecodeContext) error {
	f.Set = true
	next := ctx.Scan.Peek()
	word, _ := next.Value.(string)
	info, err := os.Stat(word)
	isPath := err == nil && !info.IsDir() || strings.Contains(word, "/")
	if next.Type == kong.FlagValueToken || isPath && !strings.HasPrefix(word, "-") {
		f.Key = word
		ctx.Scan.Pop()
	}
	return nil
}

// IsBool lets the flag be given without a value.
func (*SignFlag) IsBool() bool { return true }
