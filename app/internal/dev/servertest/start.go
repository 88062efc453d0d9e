package servertest

import (
	"context"
	"errors"
	"net"
	"net/http"

	"github.com/chant-bot/chant/app"
)

// Start runs a server until ctx is done, and returns its address once it answers.
// done receives the server's result when it has stopped.
func Start(ctx context.Context, server *app.Server, listen string) (address string, done <-chan error, err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return "", nil, err
	}
	result := make(chan error, 1)
	go func() {
		defer listener.Close()
		result <- server.Serve(ctx, listener)
	}()
	address = listener.Addr().String()
	if err := probe(ctx, address); err != nil {
		_ = listener.Close() // stops a server that still runs
		return "", nil, errors.Join(err, <-result)
	}
	return address, result, nil
}

// probe sends "OPTIONS *". net/http answers that itself, so it leaves no trace in logs or metrics.
func probe(ctx context.Context, address string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodOptions, "http://"+address, http.NoBody)
	if err != nil {
		return err
	}
	request.URL.Opaque = "*"
	request.Close = true
	response, err := new(http.Transport).RoundTrip(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
