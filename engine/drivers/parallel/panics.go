package parallel

import (
	"fmt"
	"runtime/debug"
)

// panicError is a panic with its stack.
type panicError struct {
	value any
	stack []byte
}

// Error includes the stack, so it is for the log only.
func (f *panicError) Error() string {
	return fmt.Sprintf("panic: %v\n%s", f.value, f.stack)
}

// Catch converts a panic to an error, so that one run cannot crash the server. It does not catch
// panics of other goroutines.
func Catch[T any](stage func() (T, error)) (out T, err error) {
	defer func() {
		p := recover()
		if met, ok := p.(*panicError); ok { // from Each, with the original stack
			err = met
		} else if p != nil {
			err = &panicError{value: p, stack: debug.Stack()}
		}
	}()
	return stage()
}
