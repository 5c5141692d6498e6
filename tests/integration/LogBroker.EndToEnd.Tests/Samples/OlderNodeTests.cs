using System.Text;
using LogBroker.HttpApi;
using LogBroker.Protocol;
using LogBroker.WebConsole;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The console during a rolling upgrade. A stub node has the service Cluster without the calls for samples.</summary>
public sealed class OlderNodeTests
{
    [Theory]
    [InlineData("topics")]
    [InlineData("connections")]
    public async Task A_list_reports_that_an_older_node_has_no_samples(string list)
    {
        await using StubNode node = await StubNode.StartAsync(1);
        node.Broker.Cluster = node.Broker.Cluster with { Nodes = [new(new NodeId(1), null, "", true, 0, false)] };
        await using var console = new ConsoleApplication(new OpenHost(node.Address), TimeProvider.System, NullLogger.Instance);
        using var response = new MemoryStream();
        var call = new DefaultHttpContext { Request = { Method = HttpMethods.Get, Path = "/console/api/" + list } };
        call.Response.Body = response;
        await console.ServeAsync(call);
        string json = Encoding.UTF8.GetString(response.ToArray());
        Assert.Contains($"\"{list}\":[]", json, StringComparison.Ordinal);
        Assert.Contains("Node 1 runs an older version", json, StringComparison.Ordinal);
    }

    private sealed class OpenHost(string address) : IConsoleHost, IConsoleUser
    {
        public string Name => "ANONYMOUS";

        public string Key => "";

        public int NodeId => 1;

        public string Version => "1";

        public IEnumerable<(string Key, string Value, string Documentation)> OptionalTopicSettings => [];

        public IReadOnlyList<string> Methods => [];

        public bool IsSuperUser(string user) => false;

        public NodeEndpoint FindEndpoint() => new(address, address, UsesTls: false, AuthorityFile: null);

        public Task<Result<IConsoleUser>> SignInAsync(HttpContext request, string authorization) => throw new NotSupportedException();

        public Task<Result<IConsoleUser>> AuthenticateAsync(HttpContext request) => Task.FromResult<Result<IConsoleUser>>(this);

        public bool HasCertificate(HttpContext request) => false;

        public BrokerError? Revalidate() => null;

        public bool MayCallFrom(HttpContext request) => true;

        public IForwardedCaller? Forward() => null;
    }
}
