package config

import "strings"

// Invalid is an error in a configuration, or in the machine that it is to run on. Its text names keys, variables, lines
// and files but quotes no value that may be a secret, so it can be shown as it is.
type Invalid struct { //nolint:errname // reads as what it is
	// What is wrong, such as "configuration chant.yaml".
	What string
	Err  error

	advice string // follows the mistakes, without indentation
}

// Error has one mistake a line.
func (i *Invalid) Error() string {
	mistakes := strings.Split(i.Err.Error(), "\n")
	if len(mistakes) == 1 {
		return i.What + ": " + mistakes[0] + i.advice
	}
	return i.What + ":\n  " + strings.Join(mistakes, "\n  ") + i.advice
}

func (i *Invalid) Unwrap() error { return i.Err }
