package app

import (
	"context"
	"errors"
	"fmt"
)

// explainStop adds the consequences to a timeout while the server stops its jobs.
func explainStop(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return fmt.Errorf("the server stopped before its jobs finished (%w). A running Terraform apply continues in its own process. "+
		"Start the server again with the same state directory to record the result and resume the rest", err)
}
