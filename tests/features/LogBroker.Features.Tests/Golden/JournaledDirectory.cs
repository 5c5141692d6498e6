using System.IO.Compression;
using LogBroker.Storage;

namespace LogBroker.Features.Tests;

/// <summary>Writes and unpacks the golden data directories that have a journal.</summary>
internal static class JournaledDirectory
{
    public const int Partitions = 3;

    /// <summary>The last records of each partition. Only the journal has them.</summary>
    public static readonly string[] Journaled = [.. Enumerable.Range(0, 10).Select(number => $"journaled-{number}")];

    /// <summary>Writes a directory whose journal has the current format.</summary>
    public static async Task WriteAsync(string name)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = new TestDirectory();
        string data = directory.File("data");
        string afterPowerCut = directory.File("cut");
        await using var server = await ServerProcess.StartAsync(data);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("orders", Partitions, ("retention.ms", "-1"));
        for (int number = 0; !File.ReadAllText(data + "/meta.json").Contains("journal", StringComparison.Ordinal); number++)
        {
            Assert.Null((await client.ProduceAsync("orders", number % Partitions, "synced")).Error);
        }

        CopyWithoutPreallocation(data, afterPowerCut);
        foreach (string value in Journaled)
        {
            for (int partition = 0; partition < Partitions; partition++)
            {
                Assert.Null((await client.ProduceAsync("orders", partition, value)).Error);
            }
        }

        await server.KillAsync();
        foreach (string file in Directory.GetFiles(data + "/journal"))
        {
            await using var packed = new GZipStream(
                File.Create($"{afterPowerCut}/journal/{Path.GetFileName(file)}.gz"), CompressionLevel.SmallestSize);
            await packed.WriteAsync(await File.ReadAllBytesAsync(file));
        }

        GoldenDirectory.Keep(afterPowerCut, name);
    }

    /// <summary>Copies all but the journal's files, and of each segment only its batches.</summary>
    private static void CopyWithoutPreallocation(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (file.StartsWith(from + "/topics", StringComparison.Ordinal) && Path.GetExtension(file) == ".log")
            {
                File.WriteAllBytes(copy, [.. LogVerifier.Dump(HostSystem.Disk, file).SelectMany(batch => batch.Bytes.ToArray())]);
            }
            else if (Path.GetExtension(file) != ".journal" && Path.GetFileName(file) != "LOCK")
            {
                File.Copy(file, copy);
            }
        }
    }

    public static TestDirectory Unpack(string name)
    {
        TestDirectory directory = GoldenDirectory.Copy(name);
        foreach (string packed in Directory.GetFiles(directory.File("data/journal")))
        {
            using (var source = new GZipStream(File.OpenRead(packed), CompressionMode.Decompress))
            using (FileStream target = File.Create(Path.ChangeExtension(packed, null)))
            {
                source.CopyTo(target);
            }

            File.Delete(packed);
        }

        return directory;
    }

    public static string[] LinesOf(CliRun run) => run.MustSucceed().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
