using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>Call details for handlers beyond those of gRPC's own context. Valid until the handler returns.</summary>
public static class CallContext
{
    extension(ServerCallContext context)
    {
        /// <summary>Fires when the server begins to stop. Long streams should then end within the grace period.</summary>
        public CancellationToken Stopping => context.Call.Stopping;

        /// <summary>
        /// The largest request message, in bytes, by default the server's limit. A change applies from the next message on. For handlers
        /// that trust their client only after its first messages.
        /// </summary>
        public int ReceiveBytesMax
        {
            get => context.Call.Request.MessageBytesMax;
            set => context.Call.Request.MessageBytesMax = value;
        }

        internal ServerCall Call => context.GetHttpContext().Features.GetRequiredFeature<ServerCall>();

        /// <summary>
        /// Exempts the call from <see cref="GrpcServerOptions.StreamIdleTimeout"/>: its client may just read responses and send nothing
        /// more.
        /// </summary>
        public void AllowIdleRequests() => context.Call.AllowsIdleRequests = true;

        /// <summary>Disposes an object after the call has ended, for any reason, and its response was written.</summary>
        public void DisposeAtEnd(IDisposable owned) => context.Call.DisposedAtEnd = owned;
    }
}
