using LogBroker.Client.Extensions;
using LogBroker.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Tests;

/// <summary>The client in a service collection.</summary>
public sealed class RegistrationTests
{
    [Fact]
    public async Task SettingsAreBoundAndTheClientIsASingleton()
    {
        var services = new ServiceCollection();
        services.AddLogBroker(Section(("Servers", "a:1,b:2"), ("RequestTimeout", "00:00:07"), ("rack", "r1")), s => s.ClientId = "billing");
        await using ServiceProvider provider = services.BuildServiceProvider();
        LogBrokerClient client = provider.GetRequiredService<LogBrokerClient>();
        Assert.Same(client, provider.GetRequiredService<LogBrokerClient>());
        Assert.Equal(
            ("a:1,b:2", TimeSpan.FromSeconds(7), "r1", "billing", TimeSpan.FromSeconds(10)),
            (client.Options.Servers, client.Options.RequestTimeout, client.Options.Rack, client.Options.ClientId,
                client.Options.ConnectTimeout));
    }

    [Fact]
    public void TlsAndCredentialsAreBoundAndNoSecretIsShown()
    {
        using var home = new UserHome();
        var authority = new TestAuthority();
        string directory = authority.Write(home["tls"], authority.Issue("shop"));
        LogBrokerSettings bound = Bind(("Tls:Directory", directory), ("Credentials:User", "shop"), ("Credentials:Password", "secret"));
        Assert.Equal((TlsOptions.FromDirectory(directory), "password of \"shop\""), (bound.Tls, bound.Credentials?.ToString()));
        Assert.Equal(new TlsOptions(), Bind(("Tls", "true")).Tls);
        Assert.All(
            ["Credentials", "Credentials:Token", "Credentials:Password"],
            key => Assert.DoesNotContain("secret", Assert.Throws<OptionsValidationException>(() => Bind((key, "secret"))).Message));

        static LogBrokerSettings Bind(params (string, string)[] settings)
        {
            using ServiceProvider provider = new ServiceCollection().AddLogBroker(Section(settings)).BuildServiceProvider();
            return provider.GetRequiredService<IOptions<LogBrokerSettings>>().Value;
        }
    }

    [Fact]
    public async Task SeveralClustersAreRegisteredAsKeyedServices()
    {
        var services = new ServiceCollection();
        services.AddLogBroker(s => s.Servers = "main:1");
        services.AddKeyedLogBroker("audit", Section(("Servers:0", "audit-1:1"), ("Servers:1", "audit-2:1")));
        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.Equal("main:1", provider.GetRequiredService<LogBrokerClient>().Options.Servers);
        Assert.Equal("audit-1:1,audit-2:1", provider.GetRequiredKeyedService<LogBrokerClient>("audit").Options.Servers);
        Assert.Null(provider.GetKeyedService<LogBrokerClient>("other"));
    }

    [Fact]
    public async Task ConsumersAndProducersAreBoundByName()
    {
        var services = new ServiceCollection();
        services.AddLogBroker(
            Section(
                ("Consumers:billing:Topics:0", "orders"), ("Consumers:billing:Topics:1", "refunds"),
                ("Consumers:billing:MaxPollInterval", "00:10:00"), ("Consumers:billing:Read:AllowFollowers", "true"),
                ("Consumers:audit:GroupId", "audit-2"), ("Consumers:audit:TopicRegex", ".+"), ("Consumers:audit:CommitMode", "manual"),
                ("Producers:bulk:Linger", "00:00:00.050"), ("Producers:bulk:Compression", "Gzip"),
                ("Producers:bulk:CompressionLevel", "9"),
                ("Producers:bulk:BufferBytes", "9000000")),
            static s => s.Consumers["billing"] = s.Consumers["billing"] with { OnLost = static (_, _, _) => ValueTask.CompletedTask });
        await using ServiceProvider provider = services.BuildServiceProvider();
        provider.GetRequiredService<IStartupValidator>().Validate();
        LogBrokerSettings settings = provider.GetRequiredService<IOptions<LogBrokerSettings>>().Value;
        ConsumerOptions billing = settings.Consumers["Billing"];
        Assert.Equal(("billing", TimeSpan.FromMinutes(10), true), (billing.GroupId, billing.MaxPollInterval, billing.Read.AllowFollowers));
        Assert.Equal(["orders", "refunds"], billing.Topics);
        Assert.Equal(Timeout.InfiniteTimeSpan, billing.Read.UnreachableTimeout);
        Assert.NotNull(billing.OnLost);
        Assert.Equal(("audit-2", CommitMode.Manual), (settings.Consumers["audit"].GroupId, settings.Consumers["audit"].CommitMode));
        Assert.Equal(
            new ProducerOptions
            {
                Linger = TimeSpan.FromMilliseconds(50),
                Compression = Compression.Gzip,
                CompressionLevel = 9,
                BufferBytes = 9_000_000,
            },
            settings.Producers["bulk"]);
        await using Consumer consumer = provider.GetRequiredService<LogBrokerClient>().CreateConsumer(billing);
        Assert.Equal("billing", consumer.Options.GroupId);
    }

    /// <summary>An option without a matching setting would be refused as an unknown configuration key.</summary>
    [Theory]
    [InlineData("Consumers:c", typeof(ConsumerOptions), "OnAssigned,OnRevoking,OnLost")]
    [InlineData("Consumers:c:Read", typeof(ReadOptions), "StartPositions")] // a group refuses those
    [InlineData("Handlers:h", typeof(HandlerOptions), "IsRetriable,Control")]
    [InlineData("Producers:p", typeof(ProducerOptions), "")]
    [InlineData("Health", typeof(LogBrokerHealthOptions), "")]
    public void EveryOptionWithATextFormCanBeSetInConfiguration(string section, Type options, string others)
    {
        var services = new ServiceCollection();
        services.AddLogBroker(Section((section + ":Nonsense", "1")));
        using ServiceProvider provider = services.BuildServiceProvider();
        OptionsValidationException refused = Assert.Throws<OptionsValidationException>(
            () => provider.GetRequiredService<IOptions<LogBrokerSettings>>().Value);
        IEnumerable<string> names = options.GetProperties().Select(static p => p.Name).Except(others.Split(','));
        string known = string.Join(", ", names.Order(StringComparer.Ordinal));
        Assert.Equal($"LogBroker:{section}:Nonsense is not a setting; the valid keys are {known}", refused.Message);
    }

    [Fact]
    public async Task HealthCheckOptionsAreBoundFromConfiguration()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        await (await client.Groups.PlanResetAsync("slow", Position.At(3), ["t"])).ApplyAsync();
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddLogBroker(Section(("Servers", broker.Address), ("Health:Groups", "slow"), ("Health:LagDegraded", "6")));
        services.AddHealthChecks().AddLogBroker().AddLogBroker(static o => o.LagDegraded = 7, name: "patient");
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthReport report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, report.Entries["logbroker"].Status);
        Assert.Equal((HealthStatus.Healthy, 7L), (report.Entries["patient"].Status, report.Entries["patient"].Data["lag.slow"]));
    }

    [Fact]
    public async Task AHealthCheckWithAnInvalidLimitIsRefusedWhenTheHostStarts()
    {
        var services = new ServiceCollection();
        services.AddLogBroker(static s => s.Servers = "a:1");
        services.AddHealthChecks().AddLogBroker(static o => o.LagUnhealthy = -1);
        await using ServiceProvider provider = services.BuildServiceProvider();
        OptionsValidationException refused = Assert.Throws<OptionsValidationException>(
            () => provider.GetRequiredService<IStartupValidator>().Validate());
        Assert.Contains("health check logbroker: LagUnhealthy is -1", refused.Message);
    }

    [Theory]
    [InlineData("Consumers:billing:Topic", "orders", "LogBroker:Consumers:billing:Topic is not a setting; the valid keys are Assignor, ")]
    [InlineData("Consumers:billing:GroupId", "billing", "Consumers:billing: Topics is empty and there is no TopicRegex")]
    [InlineData("Consumers:billing:SessionTimeout", "00:00:01", "Consumers:billing: ")]
    [InlineData("Consumers:billing:CommitMode", "sometimes", "billing:CommitMode is \"sometimes\"; it must be one of Auto, Manual")]
    [InlineData("Consumers:billing:Read:FetchMinBytes", "5.5", "LogBroker:Consumers:billing:Read:FetchMinBytes is \"5.5\"")]
    [InlineData("Consumers:billing", "orders", "LogBroker:Consumers:billing is \"orders\", not a section with settings")]
    [InlineData("Producers:bulk:BatchBytes", "5", "Producers:bulk: BatchBytes is 5; it must be from 1024")]
    [InlineData("Producers:bulk:EnableIdempotence", "maybe", "LogBroker:Producers:bulk:EnableIdempotence is \"maybe\"")]
    [InlineData("Producers:bulk:Linger:Max", "1", "LogBroker:Producers:bulk:Linger is a section, not a value")]
    [InlineData("Health:LagDegraded", "-5", "Health: LagDegraded is -5; it must be at least 0")]
    [InlineData("Serverz", "a:1", "LogBroker:Serverz is not a setting")]
    [InlineData("RequestTimeout", "soon", "LogBroker:RequestTimeout is \"soon\"")]
    [InlineData("RequestTimeout", "02:00:00", "RequestTimeout is 02:00:00; it must be from")]
    [InlineData("Servers", "", "the list of servers is empty")]
    [InlineData("ClientId", "", "ClientId \"\" has 0 bytes")]
    public async Task InvalidSettingsAreRefusedByName(string key, string value, string words)
    {
        var services = new ServiceCollection();
        services.AddLogBroker(Section((key, value)));
        await using ServiceProvider provider = services.BuildServiceProvider();
        OptionsValidationException refused = Assert.Throws<OptionsValidationException>(
            () => provider.GetRequiredService<LogBrokerClient>());
        Assert.Contains(words, refused.Message);
        Assert.Throws<OptionsValidationException>(() => provider.GetRequiredService<IStartupValidator>().Validate());
    }

    [Fact]
    public async Task TheHealthCheckReportsClusterStateAndLag()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        await (await client.Groups.PlanResetAsync("slow", Position.At(3), ["t"])).ApplyAsync();
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(broker, static o => o.Groups.Add("nobody"))).Status);
        HealthReportEntry lagging = await CheckAsync(broker, static o =>
        {
            o.Groups.Add("slow");
            o.LagDegraded = 6;
        });
        Assert.Equal(HealthStatus.Degraded, lagging.Status);
        Assert.Contains("group slow is 7 records behind", lagging.Description);
        Assert.Equal(7L, lagging.Data["lag.slow"]);
        HealthReportEntry far = await CheckAsync(broker, static o =>
        {
            o.Groups.Add("slow");
            o.LagUnhealthy = 6;
        });
        Assert.Equal(HealthStatus.Unhealthy, far.Status);
        HealthReportEntry late = await CheckAsync(broker, static o =>
        {
            o.Groups.Add("slow");
            o.LagTimeDegraded = TimeSpan.Zero;
        });
        Assert.Equal(HealthStatus.Degraded, late.Status);
        await broker.KillAsync();
        HealthReportEntry gone = await CheckAsync(broker, null, connectTimeout: TimeSpan.FromMilliseconds(200));
        Assert.Equal(HealthStatus.Unhealthy, gone.Status);
        Assert.Contains(broker.Address, gone.Description);
        Assert.Throws<ArgumentException>(() => new LogBrokerHealthOptions { LagDegraded = -1 }.Validate());
    }

    /// <summary>
    /// Regression: a group whose handler threw on the first record never committed, and was reported as healthy with no lag.
    /// </summary>
    [Fact]
    public async Task AGroupWithoutCommitsLagsByAllRecords()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        broker.Partition("t").Trim(2);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options("stuck"));
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.ConsumeAsync().GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        HealthReportEntry lagging = await CheckAsync(broker, static o =>
        {
            o.Groups.Add("stuck");
            o.LagDegraded = 7;
        });
        Assert.Equal(HealthStatus.Degraded, lagging.Status);
        Assert.Contains("group stuck is 8 records behind", lagging.Description);
        GroupLag lag = await client.Groups.GetLagAsync("stuck");
        Assert.Equal((-1L, 8L), (lag.Partitions[0].Committed, lag.Partitions[0].Records));
        Assert.True(lag.Time > TimeSpan.Zero);
        CliCall described = (await CliCall.RunAsync(broker, ["group", "describe", "stuck"])).MustSucceed();
        Assert.Contains("partitions\tt\t0\t-1\t10\t8\t", described.Output);
    }

    /// <summary>Regression: a partition whose end offset could not be fetched counted as having no lag.</summary>
    [Fact]
    public async Task AnUnknownLagIsReportedAsDegraded()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        await (await client.Groups.PlanResetAsync("slow", Position.At(3), ["t"])).ApplyAsync();
        broker.ListFault = static p => p.Partition == 1 ? ErrorCode.PartitionQuarantined : ErrorCode.None;
        HealthReportEntry unknown = await CheckAsync(broker, static o => o.Groups.Add("slow"));
        Assert.Equal(HealthStatus.Degraded, unknown.Status);
        Assert.EndsWith("the lag of group slow is not known for t/1", unknown.Description);
        Assert.Equal("?", unknown.Data["lag.slow"]);
        HealthReportEntry far = await CheckAsync(broker, static o =>
        {
            o.Groups.Add("slow");
            o.LagUnhealthy = 6;
        });
        Assert.Equal(HealthStatus.Unhealthy, far.Status);
        GroupLag lag = await client.Groups.GetLagAsync("slow");
        Assert.Null(lag.Records);
        Assert.Null(lag.Time);
        Assert.Equal([7, null], lag.Partitions.Select(static p => p.Records));
        CliCall described = (await CliCall.RunAsync(broker, ["group", "describe", "slow", "-o", "table"])).MustSucceed();
        Assert.Matches(@"\blag +\?", described.Output);
        described = (await CliCall.RunAsync(broker, ["group", "describe", "slow", "-o", "jsonl"])).MustSucceed();
        Assert.Contains("\"lag\":null,\"lagMs\":null", described.Output);
    }

    private static async Task<HealthReportEntry> CheckAsync(
        FakeBroker broker, Action<LogBrokerHealthOptions>? configure, TimeSpan? connectTimeout = null)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddLogBroker(s =>
        {
            s.Servers = broker.Address;
            s.ConnectTimeout = connectTimeout ?? s.ConnectTimeout;
        });
        services.AddHealthChecks().AddLogBroker(configure);
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthReport report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries["logbroker"];
    }

    private static IConfigurationSection Section(params (string Key, string Value)[] settings) => new ConfigurationBuilder()
        .AddInMemoryCollection(settings.Select(s => KeyValuePair.Create<string, string?>("LogBroker:" + s.Key, s.Value)))
        .Build().GetSection("LogBroker");
}
