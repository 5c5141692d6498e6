using Google.Protobuf.Reflection;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.GrpcApi;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A gRPC method, Kafka API or HTTP page, by its name in docs/reference/permissions.md.</summary>
internal sealed record Call(string Name, Func<AnyCaller, SampleRequests, Task<CallOutcome>> Make)
{
    private static readonly MethodDescriptor[] Methods =
    [
        .. ServiceTable.Descriptors()
            .Concat([Grpc.Health.V1.Health.Descriptor, Grpc.Reflection.V1.ServerReflection.Descriptor])
            .SelectMany(service => service.Methods),
    ];

    public static MethodDescriptor MethodOf(string name) => Methods.Single(method => method.Name == name);

    /// <summary>All calls that the broker serves, with Kafka's APIs in their oldest and newest version.</summary>
    public static async Task<Call[]> AllAsync(SecuredServer secured)
    {
        await using KafkaConnection kafka = await secured.KafkaAsync();
        await using var admin = new AnyCaller(secured, "admin");
        string[] pages = ["/", .. (await admin.GetAsync("/")).Text.Split('\n').Where(line => line.StartsWith('/'))];
        return
        [
            .. Methods.Select(m => new Call($"{m.Service.Name}/{m.Name}", (caller, samples) => caller.CallAsync(m, [.. samples.Of(m)]))),
            .. pages.Select(page => new Call(page, (caller, _) => caller.GetAsync(page))),
            .. from served in (await kafka.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), 0)).ApiKeys
               let api = (KafkaApi)served.ApiKey

               // Older versions of the first are not served, and those of the second have no place for the error.
               let oldest = api is KafkaApi.Produce or KafkaApi.DescribeLogDirs ? (short)3 : served.MinVersion
               from version in new[] { oldest, served.MaxVersion }.Distinct()
               select new Call(api.ToString(), (caller, samples) => caller.RequestAsync(api, samples.Of(api), version)),
        ];
    }
}
