using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>A broker on the index files of an earlier version, <c>tests/golden/search-words-v1</c>.</summary>
public sealed class OlderIndexTests : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("logbroker-words-");

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    public async Task I2_Index_files_of_an_older_tokenizer_hide_no_match_on_disk_or_in_the_archive()
    {
        await using LogBrokerTestServer server = await StartOnGoldenFilesAsync();
        await using LogBrokerClient client = server.CreateClient();
        PlainRecord[] records = await client.ReadAsync("local", Position.Start, Position.End).Select(PlainRecordOf).ToArrayAsync();
        Assert.Equal(300, records.Length);

        await CompareAsync(client, records, seed: 1);
        await Wait.UntilAsync(async () => (await client.FindAsync("local", "absent1 absent2 absent3")).Progress.RecordsSearched == 0);
        await CompareAsync(client, records, seed: 2);

        SearchProgress archived = (await client.FindAsync("archived", "absent")).Progress;
        Assert.Equal((300, 0), (archived.RecordsSearched, archived.RecordsSkipped));
    }

    private static async Task CompareAsync(LogBrokerClient client, PlainRecord[] records, int seed)
    {
        var search = new RandomSearch(new Random(seed), rareWords: 3_000);
        for (int round = 0; round < TestEffort.Seeds(60); round++)
        {
            (string text, Func<PlainRecord, bool> naive) = search.NextQuery(records, depth: round % 2);
            (int, long)[] expected = [.. Enumerable.Range(0, records.Length).Where(i => naive(records[i])).Select(i => (0, (long)i))];
            foreach (string topic in new[] { "local", "archived" })
            {
                var found = await client.FindAsync(topic, new SearchQuery { Query = text, NewestFirst = round % 3 == 0 });
                Assert.True(expected.SequenceEqual(found.Matches.Order()), $"{text} in {topic}, seed {seed}, round {round}");
            }
        }
    }

    private static PlainRecord PlainRecordOf(ConsumedRecord record)
    {
        JsonElement value = JsonElement.Parse(record.Value!.Value.Span);
        return new PlainRecord(
            Encoding.UTF8.GetString(record.Key!.Value.Span),
            value.GetProperty("m").GetString()!,
            value.GetProperty("t").GetInt32(),
            Encoding.UTF8.GetString(record.Headers.Single().Value!.Value.Span),
            EscapesAll: false);
    }

    private async Task<LogBrokerTestServer> StartOnGoldenFilesAsync()
    {
        string archive = _files.CreateSubdirectory("archive").FullName;
        LogBrokerTestServer server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions
        {
            InMemory = false,
            Configuration = new Dictionary<string, string> { ["Archive:Url"] = archive, ["Storage:CleanerInterval"] = "20ms" },
        });
        await server.Nodes[0].StopAsync();
        string data = Directory.GetDirectories(server.DirectoryPath!).Single();
        Directory.Delete(data, recursive: true);
        Directory.Delete(archive, recursive: true);

        string golden = Path.Combine(RepositoryRoot.Path, "tests", "golden", "search-words-v1", "files.tar.gz");
        await using var unpacked = new GZipStream(File.OpenRead(golden), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(unpacked, _files.FullName, overwriteFiles: false);
        Directory.Move(Path.Combine(_files.FullName, "data"), data);
        await server.Nodes[0].StartAsync();
        return server;
    }
}
