package app

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestStopTimeoutSaysWhatComesNext(t *testing.T) {
	t.Parallel()
	err := explainStop(errors.Join(context.DeadlineExceeded, io.ErrClosedPipe))
	if !errors.Is(err, io.ErrClosedPipe) || !strings.Contains(err.Error(), "Start the server again") {
		t.Errorf("a timeout gives %v", err)
	}
	if explainStop(nil) != nil || explainStop(io.ErrClosedPipe).Error() != io.ErrClosedPipe.Error() {
		t.Error("a result other than a timeout was changed")
	}
}
