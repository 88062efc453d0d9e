package proxy

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// handshake is fixed by Terraform's plugin protocol.
var handshake = plugin.HandshakeConfig{
	MagicCookieKey:   "TF_PLUGIN_MAGIC_COOKIE",
	MagicCookieValue: "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
}

// noService selects gRPC without registering a service. It is never dispensed.
type noService struct {
	plugin.NetRPCUnsupportedPlugin
	plugin.GRPCPlugin
}

func (noService) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error { return nil }

func plugins(protocols ...int) map[int]plugin.PluginSet {
	sets := map[int]plugin.PluginSet{}
	for _, protocol := range protocols {
		sets[protocol] = plugin.PluginSet{"provider": noService{}}
	}
	return sets
}

func silent() hclog.Logger { return hclog.New(&hclog.LoggerOptions{Level: hclog.Off}) }

// provider is one process of the real provider.
type provider struct {
	*plugin.Client
	config *plugin.ClientConfig
}

// newProvider starts nothing. The provider's log and panics go to this process's standard error.
func newProvider(ctx context.Context, program string, protocols ...int) provider {
	config := &plugin.ClientConfig{
		HandshakeConfig: handshake, VersionedPlugins: plugins(protocols...), Cmd: exec.CommandContext(ctx, program),
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC}, AutoMTLS: true, Logger: silent(), Stderr: os.Stderr,
	}
	return provider{plugin.NewClient(config), config}
}

func (p provider) start() (*grpc.ClientConn, error) {
	client, err := p.Client.Client()
	if c, ok := client.(*plugin.GRPCClient); ok && err == nil {
		return c.Conn, nil
	}
	return nil, errors.Join(errors.New("the provider did not start"), err)
}

// readSchema makes the requests with which Terraform begins.
func readSchema(ctx context.Context, conn *grpc.ClientConn, protocol int) (Schema, error) {
	var types, identities frame
	if err := conn.Invoke(ctx, typesMethod(protocol), &frame{}, &types); err != nil {
		return Schema{}, err
	}
	s := Schema{protocol: protocol, types: message(types.ProtoReflect().GetUnknown())}
	err := conn.Invoke(ctx, identitiesMethod(protocol), &frame{}, &identities)
	if status.Code(err) == codes.Unimplemented {
		return s, nil
	}
	s.identities = append(message{}, identities.ProtoReflect().GetUnknown()...)
	return s, err
}

func dump(ctx context.Context, program string, out io.Writer) error {
	p := newProvider(ctx, program, 5, 6)
	p.config.Stderr = io.Discard
	defer p.Kill()
	conn, err := p.start()
	if err != nil {
		return err
	}
	s, err := readSchema(ctx, conn, p.NegotiatedVersion())
	if err == nil {
		_, err = out.Write(s.Encode())
	}
	return err
}
