package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"path"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
)

func connect(t *testing.T, s *grpc.Server) *grpc.ClientConn {
	t.Helper()
	l := bufconn.Listen(1 << 16)
	go s.Serve(l)
	conn, err := grpc.NewClient("passthrough:memory", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(); s.Stop() })
	return conn
}

// echo is a provider that reports each call and returns its requests.
type echo chan string

func (e echo) handle(_ any, call grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(call)
	switch e <- path.Base(method); path.Base(method) {
	case "Fail":
		return status.Error(codes.PermissionDenied, "denied")
	case "Wait":
		<-call.Context().Done()
		e <- "cancelled"
	}
	for f := (&frame{}); call.RecvMsg(f) == nil; f = (&frame{}) {
		_ = call.SendMsg(f)
	}
	return nil
}

func (e echo) calls() string {
	var all []string
	for len(e) > 0 {
		all = append(all, <-e)
	}
	return strings.Join(all, " ")
}

func proxied(t *testing.T, schema Schema) (*grpc.ClientConn, echo) {
	t.Helper()
	e := make(echo, 20)
	conn := connect(t, grpc.NewServer(grpc.UnknownServiceHandler(e.handle), grpc.MaxRecvMsgSize(math.MaxInt32)))
	return connect(t, newServer(t.Context(), schema, func() (*grpc.ClientConn, error) {
		e <- "start"
		return conn, nil
	}).grpc(nil)), e
}

func TestTheProviderStartsAtTheFirstOtherCall(t *testing.T) {
	t.Parallel()
	for want, schema := range map[string]Schema{
		"start GetSchema GetResourceIdentitySchemas New New":         {protocol: 5, types: message{}.with(6, flag(1))},
		"start GetProviderSchema GetResourceIdentitySchemas New New": {protocol: 6, types: entry("a"), identities: message{}},
		"start New New": {protocol: 6, types: message{}.with(6, flag(2)), identities: entry("a")},
	} {
		conn, provider := proxied(t, schema)
		if got, err := readSchema(t.Context(), conn, schema.protocol); err != nil || !bytes.Equal(got.Encode(), schema.Encode()) || len(provider) > 0 {
			t.Fatalf("schema %#v, %v, after calls %q", got, err, provider.calls())
		}
		call := func() error { return conn.Invoke(t.Context(), "/p/New", &frame{}, &frame{}) }
		if err, got := errors.Join(call(), call()), provider.calls(); err != nil || got != want {
			t.Errorf("calls %q, %v, want %q", got, err, want)
		}
	}
}

func TestStreamsErrorsAndCancellationsPassThrough(t *testing.T) {
	t.Parallel()
	conn, provider := proxied(t, Schema{protocol: 6, types: message{}.with(6, flag(2))})
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/p/New")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range []message{entry("a"), {}, flag(9).with(1, make(message, 5<<20))} { // gRPC's default limit is 4 MB
		var got frame
		if err := errors.Join(stream.SendMsg(m.frame()), stream.RecvMsg(&got)); err != nil || !bytes.Equal(got.ProtoReflect().GetUnknown(), m) {
			t.Fatalf("a message of %d bytes changed: %v", len(m), err)
		}
	}
	if err := errors.Join(stream.CloseSend(), stream.RecvMsg(&frame{})); !errors.Is(err, io.EOF) {
		t.Errorf("the stream ended with %v", err)
	}
	if s := status.Convert(conn.Invoke(t.Context(), "/p/Fail", &frame{}, &frame{})); s.Code() != codes.PermissionDenied || s.Message() != "denied" {
		t.Errorf("the error is %v", s)
	}
	provider.calls()
	ctx, cancel := context.WithCancel(t.Context())
	go conn.Invoke(ctx, "/p/Wait", &frame{}, &frame{})
	<-provider
	if cancel(); <-provider != "cancelled" {
		t.Error("the provider's call was not cancelled")
	}
}
