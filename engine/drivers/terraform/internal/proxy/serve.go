package proxy

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"sync"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// serve acts as one provider instance until Terraform closes it. Like any plugin, it ignores SIGINT.
func serve(ctx context.Context, program, file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	schema, err := Decode(data)
	if err != nil {
		return err
	}
	p := newProvider(ctx, program, schema.protocol)
	defer p.Kill() // which also waits for the end of a panic's trace
	s := newServer(ctx, schema, func() (*grpc.ClientConn, error) {
		p.config.SyncStdout, p.config.SyncStderr = os.Stdout, os.Stderr // Serve has redirected them
		return p.start()
	})
	plugin.Serve(&plugin.ServeConfig{HandshakeConfig: handshake, VersionedPlugins: plugins(schema.protocol), Logger: silent(), GRPCServer: s.grpc})
	return nil
}

type server struct {
	schema   Schema
	provider func() (*grpc.ClientConn, error)
}

// newServer returns a server that starts the real provider on demand. It calls start at most once, because a second
// process would not have the provider's configuration.
func newServer(ctx context.Context, schema Schema, start func() (*grpc.ClientConn, error)) server {
	return server{schema, sync.OnceValues(func() (*grpc.ClientConn, error) {
		conn, err := start()
		if err == nil && !schema.optional() {
			_, err = readSchema(ctx, conn, schema.protocol)
		}
		return conn, err
	})}
}

func (s server) grpc(options []grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(options, grpc.MaxRecvMsgSize(math.MaxInt32), grpc.UnknownServiceHandler(s.handle))...)
}

func (s server) handle(_ any, call grpc.ServerStream) error {
	switch method, _ := grpc.MethodFromServerStream(call); method {
	case typesMethod(s.schema.protocol):
		return answer(call, s.schema.types)
	case identitiesMethod(s.schema.protocol):
		return answer(call, s.schema.identities)
	default:
		conn, err := s.provider()
		if err != nil {
			return err
		}
		return forward(call, conn, method)
	}
}

func answer(call grpc.ServerStream, m message) error {
	if err := call.RecvMsg(&frame{}); err != nil {
		return err
	}
	if m == nil {
		return status.Error(codes.Unimplemented, "unknown method")
	}
	return call.SendMsg(m.frame())
}

// forward treats every call as a stream in both directions, which a single request and answer also is.
func forward(call grpc.ServerStream, conn *grpc.ClientConn, method string) error {
	header, _ := metadata.FromIncomingContext(call.Context())
	ctx := metadata.NewOutgoingContext(call.Context(), header)
	onward, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	go func() {
		// Stop at any error. It has ended one of the two calls, so the loop below sees it too.
		for err := error(nil); err == nil; {
			var f frame
			if err = call.RecvMsg(&f); err == nil {
				err = onward.SendMsg(&f)
			} else if errors.Is(err, io.EOF) {
				_ = onward.CloseSend()
			}
		}
	}()
	if header, err = onward.Header(); err == nil {
		err = call.SetHeader(header)
	}
	for err == nil {
		var f frame
		if err = onward.RecvMsg(&f); err == nil {
			err = call.SendMsg(&f)
		} else if call.SetTrailer(onward.Trailer()); errors.Is(err, io.EOF) {
			return nil
		}
	}
	return err
}
