using System.Net.Sockets;

namespace LogBroker.Server.Listeners;

/// <summary>Explains why a port cannot be bound. Pure.</summary>
public static class BindFailure
{
    /// <summary>Describes why a bind failed, as a phrase that follows the address: "is in use by another process".</summary>
    public static string Describe(Exception e)
    {
        var cause = (e as SocketException) ?? (e.InnerException as SocketException) ?? e.InnerException?.InnerException as SocketException;
        return cause?.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => "is in use by another process",
            SocketError.AddressNotAvailable => "is not an address of this machine",
            SocketError.AccessDenied => "may not be bound by this user",
            _ => $"cannot be bound: {(cause ?? e).Message}",
        };
    }
}
