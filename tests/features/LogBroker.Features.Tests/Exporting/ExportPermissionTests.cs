using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary><c>topic export</c> by a user who lacks a permission.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ExportPermissionTests(SecuredServer secured)
{
    [Fact]
    public async Task A_schema_that_the_user_may_not_read_stops_the_export_because_a_file_is_final()
    {
        using var files = new ExportedDirectory();
        string user = await secured.UserAsync("exporter");
        var schema = new SchemaDefinition(SchemaFormat.Avro, """{"type":"record","name":"Lake","fields":[{"name":"n","type":"int"}]}""");
        int id = (await secured.Admin.Schemas.RegisterAsync("hidden-from-exporter", schema)).Version.Id;
        await using Producer producer = secured.Admin.CreateProducer();
        await producer.ProduceAsync(user, new ProducerRecord(new byte[] { 0, 0, 0, (byte)(id >> 8), (byte)id, 2 }));
        Task<CliRun> ExportAsync(params string[] options) => CliRun.With(
            [
                "topic", "export", user, files.Path, .. options, "-s", secured.Server.GrpcAddress, "--tls-ca", secured.AuthorityFile,
                "--user", user,
            ],
            environment: new() { ["LOGBROKER_PASSWORD"] = SecuredServer.Password });

        Assert.Equal(5, (await ExportAsync()).ExitCode);
        Assert.Empty(files.Files);

        await secured.Admin.Schemas.RegisterAsync($"{user}-value", schema);
        Assert.Equal(5, (await ExportAsync("--group", "of-another-user")).ExitCode);
        (await ExportAsync("--group", user)).MustSucceed();
        Assert.Equal([1], files.Column<int?>("n"));
    }
}
