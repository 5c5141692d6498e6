using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Server.Peers;

/// <summary>The only method of the peer port.</summary>
internal static class PeerMethods
{
    /// <summary>Peer/Link, read and written by one marshaller on both nodes.</summary>
    public static Method<PeerFrame, PeerFrame> Link(PeerFrameMarshaller marshaller) =>
        new(MethodType.DuplexStreaming, ServiceNames.Peer, "Link", marshaller, marshaller);
}
