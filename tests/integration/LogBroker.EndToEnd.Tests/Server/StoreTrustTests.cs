using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The broker makes the AWS SDK's connections itself, so it must also apply <c>AWS_CA_BUNDLE</c>.</summary>
public sealed class StoreTrustTests
{
    [Theory]
    [InlineData("own", "the bucket logs does not exist")]
    [InlineData("other", "TLS with https://localhost")]
    [InlineData("missing", "AWS_CA_BUNDLE cannot be used")]
    public async Task A_store_is_trusted_only_with_the_CA_of_the_bundle(string bundle, string logged)
    {
        using var directory = new TestDirectory();
        var authority = new TestAuthority();
        File.WriteAllText(directory.File("own"), authority.Certificate.ExportCertificatePem());
        File.WriteAllText(directory.File("other"), new TestAuthority("other").Certificate.ExportCertificatePem());
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(authority.Issue("store", ["localhost"]))));
        await using WebApplication store = builder.Build();
        store.Run(context =>
        {
            context.Response.StatusCode = 404;
            return context.Response.WriteAsync("<Error><Code>NoSuchBucket</Code></Error>");
        });
        await store.StartAsync();

        await using var server = await ServerProcess.StartAsync(
            arguments: ["--archive", "s3://logs", "--archive:endpoint", $"https://localhost:{new Uri(store.Urls.Single()).Port}"],
            environment: new() { ["AWS_CA_BUNDLE"] = directory.File(bundle) });

        await server.WaitForErrorAsync(line => line.Contains(logged, StringComparison.Ordinal), TimeSpan.FromSeconds(60));
    }
}
