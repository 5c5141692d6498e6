using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using RpcStatus = Google.Rpc.Status;

namespace LogBroker.Protocol;

/// <summary>
/// Errors on the wire: a <see cref="BrokerError"/> as <c>google.rpc.Status</c> with an <c>ErrorInfo</c> (reason, domain, metadata) and,
/// where waiting helps, a <c>RetryInfo</c>; and back. Pure and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StatusDetails
{
    // The last segment of a type URL names the type. What stands before it is any host.
    private const string TypeHost = "type.googleapis.com";
    private const string ErrorInfoPath = "/google.rpc.ErrorInfo";
    private const string RetryInfoPath = "/google.rpc.RetryInfo";

    /// <summary>The status of an error.</summary>
    public static RpcStatus ToStatus(BrokerError error)
    {
        ErrorCatalogueEntry entry = ErrorCatalogue.Get(error.Code);
        var info = new ErrorInfo { Reason = entry.Reason, Domain = ErrorCatalogue.Domain };
        foreach ((string key, string value) in error.Metadata)
        {
            info.Metadata[key] = value;
        }

        var status = new RpcStatus { Code = (int)entry.Status, Message = error.Message };
        status.Details.Add(new Any { TypeUrl = TypeHost + ErrorInfoPath, Value = info.ToByteString() });
        if (RetryAfter(error.Code) is { } delay)
        {
            var retry = new RetryInfo { RetryDelay = Duration.FromTimeSpan(delay) };
            status.Details.Add(new Any { TypeUrl = TypeHost + RetryInfoPath, Value = retry.ToByteString() });
        }

        return status;
    }

    /// <summary>
    /// The error of a status. A reason of a newer broker that this version does not know, and a status that is not LogBroker's, become
    /// <see cref="ErrorCode.Internal"/> with the message kept and what is known as metadata.
    /// </summary>
    public static BrokerError ToError(RpcStatus status)
    {
        ErrorInfo? info = InfoOf(status);
        if (info is null || info.Domain != ErrorCatalogue.Domain)
        {
            return new BrokerError(ErrorCode.Internal, status.Message)
            {
                Metadata = new Dictionary<string, string> { ["grpcStatus"] = ((CanonicalStatus)status.Code).ToString() },
            };
        }

        var metadata = new Dictionary<string, string>(info.Metadata);
        ErrorCatalogueEntry? entry = ErrorCatalogue.Find(info.Reason);
        if (entry is null)
        {
            metadata["reason"] = info.Reason;
        }

        return new BrokerError(entry?.Code ?? ErrorCode.Internal, status.Message) { Metadata = metadata };
    }

    /// <summary>The reason, domain and metadata of a status; null when it has none, or they do not parse.</summary>
    public static ErrorInfo? InfoOf(RpcStatus status) => Find(status, ErrorInfoPath, ErrorInfo.Parser);

    /// <summary>The retry delay that the broker sent, or null.</summary>
    public static TimeSpan? RetryDelayOf(RpcStatus status)
    {
        try
        {
            return Find(status, RetryInfoPath, RetryInfo.Parser)?.RetryDelay?.ToTimeSpan();
        }
        catch (InvalidOperationException)
        {
            // A duration out of range.
            return null;
        }
    }

    /// <summary>Merges the bytes of a status into one; false when they are malformed.</summary>
    internal static bool TryMerge(RpcStatus status, in ReadOnlySequence<byte> bytes)
    {
        try
        {
            status.MergeFrom(bytes);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    /// <summary>The retry delay for errors that waiting resolves; otherwise null.</summary>
    private static TimeSpan? RetryAfter(ErrorCode code) => code switch
    {
        ErrorCode.Busy or ErrorCode.UnknownEpoch or ErrorCode.OffsetNotAvailable => TimeSpan.FromMilliseconds(100),
        ErrorCode.ShuttingDown or ErrorCode.PrefixFull => TimeSpan.FromSeconds(1),
        ErrorCode.DiskFull => TimeSpan.FromSeconds(5),
        _ => null,
    };

    private static T? Find<T>(RpcStatus status, string typePath, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        foreach (Any detail in status.Details)
        {
            if (!detail.TypeUrl.EndsWith(typePath, StringComparison.Ordinal))
            {
                continue;
            }

            try
            {
                return parser.ParseFrom(detail.Value);
            }
            catch (InvalidProtocolBufferException)
            {
                return null;
            }
        }

        return null;
    }
}
