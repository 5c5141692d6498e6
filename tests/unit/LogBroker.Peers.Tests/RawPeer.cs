using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Peers.Tests;

/// <summary>A peer that dials and sends whatever a test wants. It reads only on request.</summary>
internal sealed class RawPeer : IAsyncDisposable
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(60);

    private readonly GrpcChannel _channel;
    private readonly AsyncDuplexStreamingCall<PeerFrame, PeerFrame> _call;
    private readonly CancellationTokenSource _deadline = new(TimeMax);
    private readonly TestNode _target;
    private readonly PeerSecret? _secret;

    public RawPeer(TestNode target, int node, PeerSecret? secret = null)
    {
        _target = target;
        _secret = secret ?? TestNode.Secret;
        Self = TestNode.Identity(node);
        _channel = GrpcChannel.ForAddress("http://" + target.Address);
        _call = _channel.Duplex(new Method<PeerFrame, PeerFrame>(
            MethodType.DuplexStreaming, "logbroker.peer.v1.Peer", "Link", new AnyBytes(), new PeerFrameMarshaller()));
    }

    public PeerIdentity Self { get; set; }

    /// <summary>The features that it claims to support.</summary>
    public IReadOnlyList<ClusterFeature> Reads { get; init; } = ClusterFeature.All;

    /// <summary>A valid first frame for the dialed node.</summary>
    public Wire.Hello Hello() => new()
    {
        FormatVersion = PeerInfo.CurrentFormatVersion,
        NodeId = Self.Node.Value,
        DirectoryId = PeerTranslation.ToWire(Self.Directory.Value),
        BootId = PeerTranslation.ToWire(Self.Boot.Value),
        Nonce = ByteString.CopyFrom(Enumerable.Range(0, 32).Select(i => (byte)i).ToArray()),
        DialedNodeId = _target.Self.Node.Value,
        Reads = { Reads.Select(feature => feature.Name) },
    };

    /// <summary>Performs a valid handshake.</summary>
    public async Task<PeerInfo> ProveAsync(ClusterId? cluster = null)
    {
        var settings = TestNode.Settings([new ClusterNode(Self.Node, "127.0.0.1:1")], 1) with
        {
            Self = Self.Node,
            Secret = _secret,
            Features = Reads,
        };
        return await new PeerHandshake(settings, Self, () => cluster, () => [], new RecordingReceiver())
            .DialAsync(_target.Self.Node, _call.RequestStream, _call.ResponseStream, () => { }, _deadline.Token);
    }

    public ValueTask SendAsync(PeerFrame frame) => _call.RequestStream.WriteAsync(frame, WriteHint.Flush, _deadline.Token);

    public ValueTask SendAsync(PeerFrameKind kind, IMessage body) => SendAsync(new PeerFrame(kind, null, body));

    public ValueTask SendAsync(PeerMessage message) => SendAsync(PeerFrame.Of(message));

    /// <summary>Sends arbitrary bytes as a message.</summary>
    public ValueTask SendBytesAsync(byte[] bytes) =>
        SendAsync(new PeerFrame(PeerFrameKind.None, null, new BytesValue { Value = ByteString.CopyFrom(bytes) }));

    /// <summary>As <see cref="SendAsync(PeerMessage)"/>, when the other end may have ended the stream already.</summary>
    public async Task TrySendAsync(PeerMessage message)
    {
        try
        {
            await SendAsync(message);
        }
        catch (RpcException)
        {
            // For the test this equals a message that was never read.
        }
    }

    /// <summary>The next frame.</summary>
    public async Task<PeerFrame> NextAsync()
    {
        Assert.True(await _call.ResponseStream.MoveNext(_deadline.Token));
        return _call.ResponseStream.Current;
    }

    /// <summary>Drops all frames, and returns the stream's final status.</summary>
    public async Task<Status> EndAsync()
    {
        try
        {
            while (await _call.ResponseStream.MoveNext(_deadline.Token))
            {
                _call.ResponseStream.Current.Release();
            }

            return _call.GetStatus();
        }
        catch (RpcException e)
        {
            return e.Status;
        }
    }

    /// <summary>Resets the stream.</summary>
    public void Break() => _call.Dispose();

    public async ValueTask DisposeAsync()
    {
        _call.Dispose();
        await _channel.DisposeAsync();
        _deadline.Dispose();
    }

    /// <summary>Serializes frames normally, and passes raw bytes through.</summary>
    private sealed class AnyBytes : Marshaller<PeerFrame>
    {
        private readonly PeerFrameMarshaller _frames = new();

        public override int GetSize(PeerFrame frame) =>
            frame.Kind is PeerFrameKind.None ? ((BytesValue)frame.Body!).Value.Length : _frames.GetSize(frame);

        public override void Serialize(PeerFrame frame, IBufferWriter<byte> output)
        {
            if (frame.Kind is PeerFrameKind.None)
            {
                output.Write(((BytesValue)frame.Body!).Value.Span);
            }
            else
            {
                _frames.Serialize(frame, output);
            }
        }

        public override PeerFrame Deserialize(in ReadOnlySequence<byte> body) => throw new InvalidOperationException("only writes");
    }
}
