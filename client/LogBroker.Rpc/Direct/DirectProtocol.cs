namespace LogBroker.Rpc;

/// <summary>
/// Names and bytes of direct connections. A direct connection carries the messages of one running gRPC call without HTTP/2's frames.
/// The call itself stays open on HTTP/2, which keeps its identity, limits, cancellation and status. docs/reference/api.md has the protocol.
/// </summary>
internal static class DirectProtocol
{
    /// <summary>The request header that requests a ticket. Its value is <see cref="Version"/>.</summary>
    public const string RequestHeader = "logbroker-direct";

    public const string Version = "1";

    /// <summary>The response header that has the ticket.</summary>
    public const string TicketHeader = "logbroker-direct-ticket";

    /// <summary>A ticket is this many random hexadecimal digits. It ties a direct connection to its call, and is valid once.</summary>
    public const int TicketBytes = 64;

    /// <summary>The flag byte of <see cref="SwitchMarker"/>. No message of gRPC has it.</summary>
    public const byte SwitchFlag = 0x40;

    /// <summary>Sent instead of a message, to signal that this direction of the call continues on the other connection.</summary>
    public static ReadOnlyMemory<byte> SwitchMarker { get; } = new byte[] { SwitchFlag, 0, 0, 0, 0 };

    /// <summary>The client's first bytes, before the ticket. They end a line, so that an HTTP proxy refuses them immediately.</summary>
    public static ReadOnlySpan<byte> Preface => "LOGBROKER DIRECT/1\r\n\r\n"u8;

    /// <summary>The server's response to a valid ticket.</summary>
    public static ReadOnlySpan<byte> Accepted => "ACCEPTED"u8;

    /// <summary>The server's response to any other ticket.</summary>
    public static ReadOnlySpan<byte> Rejected => "REJECTED"u8;
}
