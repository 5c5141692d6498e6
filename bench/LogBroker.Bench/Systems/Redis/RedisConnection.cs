using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace LogBroker.Bench.Systems.Redis;

/// <summary>A minimal Redis client for commands with a one-line response. Not thread-safe.</summary>
internal sealed class RedisConnection : IDisposable
{
    private readonly TcpClient _tcp = new() { NoDelay = true };
    private StreamReader? _reader;

    /// <exception cref="SocketException">The server is not listening yet.</exception>
    public static async Task<RedisConnection> OpenAsync(int port, CancellationToken cancellationToken)
    {
        var connection = new RedisConnection();
        try
        {
            await connection._tcp.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            connection._reader = new StreamReader(connection._tcp.GetStream(), Encoding.ASCII);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Whether it serves; false while it loads its data.</summary>
    /// <exception cref="BenchException">It returns another error.</exception>
    public async Task<bool> PingAsync(CancellationToken cancellationToken)
    {
        string response = await AskAsync("PING", cancellationToken);
        return response == "+PONG" || (response.StartsWith("-LOADING", StringComparison.Ordinal) ? false : throw Refused("PING", response));
    }

    /// <summary>Entries of a stream; 0 when it does not exist.</summary>
    /// <exception cref="BenchException">It returns an error.</exception>
    public async Task<long> StreamLengthAsync(string key, CancellationToken cancellationToken)
    {
        string command = "XLEN " + key;
        string response = await AskAsync(command, cancellationToken);
        return response.StartsWith(':') ? long.Parse(response.AsSpan(1), CultureInfo.InvariantCulture) : throw Refused(command, response);
    }

    /// <summary>Keys in the data set.</summary>
    /// <exception cref="BenchException">It returns an error.</exception>
    public async Task<long> KeysAsync(CancellationToken cancellationToken)
    {
        string response = await AskAsync("DBSIZE", cancellationToken);
        return response.StartsWith(':') ? long.Parse(response.AsSpan(1), CultureInfo.InvariantCulture) : throw Refused("DBSIZE", response);
    }

    /// <summary>Sets the keys that <c>redis-benchmark</c> derives from this many random numbers, all to one value without blanks.</summary>
    /// <exception cref="BenchException">It returns an error.</exception>
    public async Task FillAsync(int keys, string value, CancellationToken cancellationToken)
    {
        string command = string.Create(
            CultureInfo.InvariantCulture,
            $"EVAL \"for i=0,{keys - 1} do redis.call('SET', string.format('key:%012d', i), ARGV[1]) end return 1\" 0 {value}");
        string response = await AskAsync(command, cancellationToken);
        if (response != ":1")
        {
            throw Refused("EVAL", response);
        }
    }

    public void Dispose()
    {
        _reader?.Dispose();
        _tcp.Dispose();
    }

    private static BenchException Refused(string command, string response) => new($"redis-server answers {command} with {response}");

    private async Task<string> AskAsync(string command, CancellationToken cancellationToken)
    {
        await _tcp.GetStream().WriteAsync(Encoding.ASCII.GetBytes(command + "\r\n"), cancellationToken);
        return await _reader!.ReadLineAsync(cancellationToken) ?? throw new BenchException("redis-server closed the connection");
    }
}
