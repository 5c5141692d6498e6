namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of the record routes of the HTTP port.</summary>
public static class HttpKeys
{
    public static readonly ConfigKey Records = new("Http:Records", ConfigType.Flag, "true",
        "Serves records, tables and queues under /v1 at the address of Listen:Http. Where that is open to other machines without "
        + "authentication, they are served only if this is set explicitly.");

    public static readonly ConfigKey MaxBodyBytes = new("Limits:MaxHttpBodyBytes", ConfigType.Bytes, "4MiB",
        "The largest body of a request that writes records over HTTP, after decompression; the route for collectors takes four times this. "
        + "The node holds at most 32 times this at once, and at most three quarters of that for one user.")
    { Min = 1024, Max = 256 * 1024 * 1024 };
}
