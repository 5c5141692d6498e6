namespace LogBroker.Replication;

/// <summary>The advertised addresses of a node's named listeners, as encoded in <see cref="NodeRecord.About"/>.</summary>
/// <param name="Words">One <c>API.NAME=HOST:PORT</c> per listener, each preceded by a space. Other text is ignored.</param>
public readonly record struct ListenerAddresses(string? Words)
{
    /// <summary>Adds the address of a listener.</summary>
    public ListenerAddresses With(string api, string listener, string address) => new($"{Words} {api}.{listener}={address}");

    /// <summary>HOST:PORT of a listener, or "" if the node has none of that name.</summary>
    public string Find(string api, string listener) => Words?.Split($" {api}.{listener}=") is [_, var rest, ..] ? rest.Split(' ')[0] : "";
}
